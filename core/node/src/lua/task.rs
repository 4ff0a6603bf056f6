//! Functions of the library that call functions of the script.
//!
//! Such a function cannot wait on Rust's stack, because a script can stop and be cloned at any time. So it is a state machine in a frame
//! of its own. It asks for a call, and runs again with the result.

use super::call::{Flow, Ret, Running};
use super::code::Compare;
use super::library::{Replace, Sort};
use super::{Fault, Lua, Value};
use smallvec::SmallVec;

/// A function of the library that has begun and not ended.
#[derive(Clone, Debug)]
pub(crate) enum Task {
    Sort(Sort),
    Replace(Replace),
}

/// What a task needs next.
pub(super) enum Need {
    /// More fuel.
    Time,
    /// The first result of a function.
    Call(Value, SmallVec<[Value; 2]>),
    /// Whether the first value is less than the second, by their metamethods.
    Less(Value, Value),
    /// What a key of a table holds, by its metamethods.
    Index(Value, Value),
    /// Nothing: these are its results.
    Done(SmallVec<[Value; 2]>),
}

impl Task {
    /// Everything that it holds, for the collector.
    pub fn each_value(&self, see: &mut impl FnMut(Value)) {
        match self {
            Task::Sort(sort) => sort.each_value(see),
            Task::Replace(replace) => replace.each_value(see),
        }
    }
}

impl Lua {
    /// Lets the task of the innermost frame go on. The frame's only register holds the answer to what it needed last.
    pub(super) fn run_task(&mut self) -> Result<Flow, Fault> {
        let Some(frame) = self.current.frames.last_mut() else { return Ok(Flow::Go) };
        let (at, ret) = (frame.base, frame.ret);
        let Running::Task(task) = &mut frame.running else { return Ok(Flow::Go) };
        let Some(mut task) = task.take() else { return Ok(Flow::Go) };
        let answer = self.value_at(at);
        let need = match &mut *task {
            Task::Sort(sort) => sort.go_on(self, answer),
            Task::Replace(replace) => replace.go_on(self, answer),
        };
        if let Some(Running::Task(place)) = self.current.frames.last_mut().map(|frame| &mut frame.running) {
            *place = Some(task);
        }
        match need {
            Ok(Need::Time) => Ok(Flow::Go),
            Ok(Need::Call(function, arguments)) => {
                self.place_call(at, function, &arguments);
                self.call(at, arguments.len(), Ret::Stack { at, wanted: 1 })
            }
            Ok(Need::Less(left, right)) => {
                self.compare(Compare::Less, left, right, |negate| Ret::Truth { at, negate })
            }
            Ok(Need::Index(table, key)) => self.index(table, key, None, at),
            Ok(Need::Done(values)) => {
                self.current.frames.pop();
                self.deliver(ret, &values)
            }
            Err(fault) => {
                // The message names the place of the task's caller, as with other functions of the library.
                self.current.frames.pop();
                Err(fault)
            }
        }
    }
}
