//! Changing what checkpoints may share.

use std::rc::Rc;

/// [`Rc::make_mut`] for what is changed with every event. That one is too large to be inlined, and its calls took 3 % of a busy world's time.
#[inline(always)]
pub(crate) fn own<T: Clone>(shared: &mut Rc<T>) -> &mut T {
    if Rc::get_mut(shared).is_none() {
        return Rc::make_mut(shared);
    }
    Rc::get_mut(shared).expect("nobody shares it")
}
