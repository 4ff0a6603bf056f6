//! Replies as values of a script, and its results as replies (script_lua.c 7.0.15).

use crate::lua::{Lua, Table, TableId, Value};
use crate::resp::reply::Reply;
use crate::store::float::of_decimal;
use crate::store::num::parse_i64;

/// How deep a result may nest: where Lua's own stack ends.
const DEPTH_MAX: u32 = 2600;

/// A reply that this node has just written, while it is read. It is read straight into the heap, because a long one would else be
/// allocated twice.
struct ReplyReader<'a> {
    rest: &'a [u8],
    /// What stands for a value that is not there.
    null: Value,
}

/// A reply to a command as a script gets it. In RESP2 there is nothing but false for what is not there.
pub(super) fn from_reply(lua: &mut Lua, reply: &[u8], proto: u8) -> Value {
    let null = if proto == 2 { Value::Bool(false) } else { Value::Nil };
    ReplyReader { rest: reply, null }.value(lua).unwrap_or(null)
}

impl<'a> ReplyReader<'a> {
    /// Takes so many bytes, and the line end after them.
    fn take(&mut self, len: usize) -> Option<&'a [u8]> {
        let (bytes, rest) = self.rest.split_at_checked(len)?;
        self.rest = rest.strip_prefix(b"\r\n")?;
        Some(bytes)
    }

    /// The next value; none if the reply ends before it.
    fn value(&mut self, lua: &mut Lua) -> Option<Value> {
        let len = self.rest.windows(2).position(|pair| pair == b"\r\n")?;
        let (&mark, line) = self.take(len)?.split_first()?;
        Some(match mark {
            b'+' => field(lua, "ok", line),
            b'-' => {
                let error = lua.error_table(line);
                mark_counted(lua, error);
                error
            }
            b':' => Value::Number(parse_i64(line)? as f64),
            b'_' => self.null,
            b'#' => Value::Bool(line == b"t"),
            b',' => {
                let number = std::str::from_utf8(line).ok().and_then(of_decimal).unwrap_or(f64::NAN);
                around(lua, "double", Value::Number(number))
            }
            b'(' => field(lua, "big_number", line),
            _ => match usize::try_from(parse_i64(line)?) {
                Ok(count) => self.counted(lua, mark, count)?,
                Err(_) => self.null,
            },
        })
    }

    /// A value whose first line said how many bytes or elements follow.
    fn counted(&mut self, lua: &mut Lua, mark: u8, count: usize) -> Option<Value> {
        if mark == b'$' {
            return Some(lua.text(self.take(count)?));
        }
        let table = lua.heap.new_table(Table::default());
        if mark == b'=' {
            let bytes = self.take(count)?;
            for (name, text) in [("string", bytes.get(4..)?), ("format", &bytes[..3])] {
                let text = lua.text(text);
                lua.set_field(table, name, text);
            }
            return Some(around(lua, "verbatim_string", Value::Table(table)));
        }
        for index in 1..=count {
            let first = self.value(lua)?;
            let (key, value) = match mark {
                b'%' | b'|' => (first, self.value(lua)?),
                b'~' => (first, Value::Bool(true)),
                _ => (Value::Number(index as f64), first),
            };
            put(lua, table, key, value);
        }
        match mark {
            b'%' => Some(around(lua, "map", Value::Table(table))),
            b'~' => Some(around(lua, "set", Value::Table(table))),
            // A script does not see attributes, only the value that they describe.
            b'|' => self.value(lua),
            _ => Some(Value::Table(table)),
        }
    }
}

fn put(lua: &mut Lua, table: TableId, key: Value, value: Value) {
    // What is no key of a table is left out.
    let _ = lua.heap.change(table, |table, strings| table.set(strings, key, value));
}

/// A table with one field.
fn around(lua: &mut Lua, name: &str, value: Value) -> Value {
    let table = lua.heap.new_table(Table::default());
    lua.set_field(table, name, value);
    Value::Table(table)
}

fn field(lua: &mut Lua, name: &str, text: &[u8]) -> Value {
    let text = lua.text(text);
    around(lua, name, text)
}

/// Says of an error that the statistics have it already.
pub(super) fn mark_counted(lua: &mut Lua, error: Value) {
    if let Value::Table(table) = error {
        lua.set_field(table, "ignore_error_stats_update", Value::Bool(true));
    }
}

/// The message of an error table, and whether the statistics have it already.
pub(super) fn error_of(lua: &mut Lua, table: TableId) -> Option<(Vec<u8>, bool)> {
    let message = lua.field(table, "err");
    let message = lua.text_of(message)?.to_vec();
    Some((message, lua.field(table, "ignore_error_stats_update") == Value::Bool(true)))
}

/// An error that a result holds, to be counted.
pub(super) type Errors = Vec<Vec<u8>>;

/// Writes a result as a reply. `proto` is what the script has chosen, which decides how truth values are written.
pub(super) fn write(
    lua: &mut Lua,
    value: Value,
    proto: u8,
    depth: u32,
    reply: &mut Reply,
    errors: &mut Errors,
) {
    if depth > DEPTH_MAX {
        reply.error("reached lua stack limit");
        return;
    }
    let table = match value {
        Value::Str(text) => return reply.bulk(lua.heap.strings.get(text)),
        Value::Number(number) => return reply.integer(crate::lua::to_long(number)),
        Value::Bool(truth) if proto != 2 => return reply.boolean(truth),
        Value::Bool(true) => return reply.integer(1),
        Value::Table(table) => table,
        _ => return reply.null(),
    };
    if let Some((message, is_counted)) = error_of(lua, table) {
        if !is_counted {
            errors.push(message.clone());
        }
        return reply.error_bytes(&[b"-", &message[..]].concat());
    }
    let one_line = |text: &[u8]| -> Vec<u8> {
        text.iter().map(|byte| if matches!(byte, b'\r' | b'\n') { b' ' } else { *byte }).collect()
    };
    if let Value::Str(text) = lua.field(table, "ok") {
        return reply.status_bytes(&one_line(lua.heap.strings.get(text)));
    }
    if let Value::Number(number) = lua.field(table, "double") {
        return reply.double(number);
    }
    if let Value::Str(text) = lua.field(table, "big_number") {
        return reply.big_number(&one_line(lua.heap.strings.get(text)));
    }
    if let Value::Table(inner) = lua.field(table, "verbatim_string")
        && let (Value::Str(format), Value::Str(text)) =
            (lua.field(inner, "format"), lua.field(inner, "string"))
    {
        let mut three = [0; 3];
        let format = lua.heap.strings.get(format);
        let len = format.len().min(3);
        three[..len].copy_from_slice(&format[..len]);
        return reply.verbatim(&three, lua.heap.strings.get(text));
    }
    for (name, has_values) in [("map", true), ("set", false)] {
        let Value::Table(inner) = lua.field(table, name) else { continue };
        let begin = reply.begin();
        let (mut count, mut key) = (0, Value::Nil);
        while let Ok(Some((next, value))) = lua.heap.table(inner).next(&lua.heap.strings, key) {
            write(lua, next, proto, depth + 1, reply, errors);
            if has_values {
                write(lua, value, proto, depth + 1, reply, errors);
            }
            (key, count) = (next, count + 1);
        }
        return if has_values { reply.end_map(begin, count) } else { reply.end_set(begin, count) };
    }
    let begin = reply.begin();
    let mut count = 0;
    loop {
        let item = lua.heap.item(table, count + 1);
        if item.is_nil() {
            break;
        }
        write(lua, item, proto, depth + 1, reply, errors);
        count += 1;
    }
    reply.end_array(begin, count);
}
