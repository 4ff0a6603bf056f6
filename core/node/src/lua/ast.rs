//! A program as a tree. Long chains of operators and of calls are lists, so that its depth is that of the brackets.

use super::code::{Arith, Compare};
use super::value::StrId;

/// A local variable, by its number within its function.
pub(super) type LocalId = usize;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Binary {
    Arith(Arith),
    Compare(Compare),
    NotEqual,
    /// `>` and `>=`: the comparison with its sides exchanged.
    Swapped(Compare),
    And,
    Or,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unary {
    Negate,
    Not,
    Length,
}

#[derive(Debug)]
pub(super) enum Expr {
    Nil,
    Bool(bool),
    Number(f64),
    Text(StrId),
    Varargs,
    Local(LocalId),
    Upvalue(u8),
    /// With its line.
    Global(StrId, u32),
    Function(Box<FunctionBody>),
    Table(Vec<TableField>),
    /// Something, and what is done with it: indices and calls.
    Path(Box<Expr>, Vec<Suffix>),
    Unary(Unary, Box<Expr>, u32),
    /// Operators, done from left to right.
    Chain(Box<Expr>, Vec<RightOperand>),
    Concat(Vec<Expr>, u32),
    /// In brackets: of several values the first.
    One(Box<Expr>),
}

/// An operator with what stands at its right, and the line on which that ended.
#[derive(Debug)]
pub(super) struct RightOperand {
    pub op: Binary,
    pub right: Expr,
    pub line: u32,
}

#[derive(Debug)]
pub(super) enum Suffix {
    Index { key: Expr, line: u32 },
    Call { arguments: Vec<Expr>, line: u32 },
    Method { name: StrId, arguments: Vec<Expr>, line: u32 },
}

#[derive(Debug)]
pub(super) enum TableField {
    Next(Expr),
    Keyed(Expr, Expr),
}

#[derive(Debug)]
pub(super) struct Statement {
    pub what: StatementKind,
    /// The line on which it began.
    pub begin: u32,
    /// The line on which it ended.
    pub line: u32,
}

pub(super) type Block = Vec<Statement>;

#[derive(Debug)]
pub(super) enum StatementKind {
    Local(Vec<LocalId>, Vec<Expr>),
    LocalFunction(LocalId, Box<FunctionBody>),
    Assign(Vec<Expr>, Vec<Expr>),
    Call(Expr),
    Do(Block),
    While(Expr, Block),
    Repeat(Block, Expr),
    If(Vec<(Expr, Block)>, Option<Block>),
    /// The variable, its first value, its last, and the step.
    For(LocalId, Box<[Expr; 3]>, Block),
    ForIn(Vec<LocalId>, Vec<Expr>, Block),
    Return(Vec<Expr>),
    Break,
}

#[derive(Debug)]
pub(super) struct Local {
    pub name: StrId,
    /// A function within this one uses it.
    pub captured: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Captured {
    Local(LocalId),
    Upvalue(u8),
}

#[derive(Debug, Default)]
pub(super) struct FunctionBody {
    /// All its variables; the parameters come first.
    pub locals: Vec<Local>,
    pub parameters: usize,
    pub takes_more: bool,
    /// The variable `arg`, which Lua 5.0 had in place of `...`.
    pub arg: Option<LocalId>,
    pub uses_dots: bool,
    pub upvalues: Vec<(StrId, Captured)>,
    pub body: Block,
    /// The line of its last word.
    pub last_line: u32,
}
