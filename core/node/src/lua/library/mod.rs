//! The library of the language, as far as scripts in Redis have it.

mod base;
mod bit;
mod coroutine;
mod format;
pub(crate) mod json;
mod math;
mod message_pack;
mod pack;
mod pattern;
mod replace;
mod sort;
mod string;
mod table;

use super::{Event, Fault, Function, Lua, Native, TableId, Value, machine};
use crate::lua::table::BadKey;
pub(super) use math::RANDOM_SEED;
pub(super) use replace::Replace;
pub(super) use sort::Sort;

/// The error for a value that is no key, where a library sets it: without the place in the script.
fn bad_key(bad: BadKey) -> Fault {
    match machine::bad_key(bad) {
        Fault::Text(text) => Fault::Plain(text),
        fault => fault,
    }
}

/// What the part of the library is called that is written in Lua: its functions have no place in messages.
pub(super) const SOURCE: &[u8] = b"=[C]";

/// Functions that call functions of the script. In Lua, so that they can be stopped in the middle as everything else.
const IN_LUA: &[u8] = include_bytes!("library.lua");

/// Gives an interpreter its library; returns the table of the global variables.
pub(crate) fn open(lua: &mut Lua) -> TableId {
    let globals = lua.heap.new_table(super::Table::default());
    lua.kept.push(Value::Table(globals));
    lua.set_field(globals, "_G", Value::Table(globals));
    base::open(lua, globals);
    coroutine::open(lua, globals);
    let in_lua = in_lua(lua, globals);
    table::open(lua, globals, in_lua);
    string::open(lua, globals);
    math::open(lua, globals);
    json::open(lua, globals);
    pack::open(lua, globals);
    message_pack::open(lua, globals);
    bit::open(lua, globals);
    base::open_load(lua, globals, in_lua);
    globals
}

/// The table of the functions that are written in Lua.
fn in_lua(lua: &mut Lua, globals: TableId) -> TableId {
    let Ok(chunk) = lua.load(IN_LUA, SOURCE, globals) else { return globals };
    lua.begin(chunk, &[]);
    lua.fuel = u64::MAX;
    match lua.run() {
        Event::Done(Value::Table(functions)) => functions,
        _ => globals,
    }
}

/// Makes a function that holds values of its own.
fn native(lua: &mut Lua, call: Native, upvalues: Vec<Value>) -> Value {
    Value::Function(lua.heap.new_function(Function::Native { call, upvalues }))
}

/// Stands in place of a function that is set later.
fn later(_: &mut Lua, _: super::Args) -> Result<super::Outcome, super::Fault> {
    Ok(Value::Nil.into())
}

/// Fills a table with functions.
pub(crate) fn register(lua: &mut Lua, table: TableId, functions: &[(&str, Native)]) {
    for (name, call) in functions {
        let function = native(lua, *call, Vec::new());
        lua.set_field(table, name, function);
    }
}

/// A new table of functions as a global variable.
fn module(lua: &mut Lua, globals: TableId, name: &str, functions: &[(&str, Native)]) -> TableId {
    // The size and the order decide in which order `pairs` gives them.
    let table = lua.heap.new_table(super::Table::with_room(0, functions.len()));
    lua.set_field(globals, name, Value::Table(table));
    register(lua, table, functions);
    table
}
