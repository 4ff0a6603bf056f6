//! The numbers of nodes and clients. Both count from 0, so a bare number of one would pass for the other.
//!
//! The released API and the records of observers have the bare numbers.

/// A node's position in its world, which is also the number of its host. It is not its ID in a Redis Cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct NodeId(pub u32);

/// A client's position in its world. Its host has another number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ClientId(pub u32);

/// Lets an ID index the list of its items.
macro_rules! index_by {
    ($id:ty, $item:ty) => {
        impl std::ops::Index<$id> for Vec<$item> {
            type Output = $item;

            #[inline]
            fn index(&self, id: $id) -> &$item {
                &self[id.0 as usize]
            }
        }

        impl std::ops::IndexMut<$id> for Vec<$item> {
            #[inline]
            fn index_mut(&mut self, id: $id) -> &mut $item {
                &mut self[id.0 as usize]
            }
        }
    };
}
pub(crate) use index_by;
