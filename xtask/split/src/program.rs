//! Reads a linked WebAssembly program: its sections, its functions and the calls between them.

use anyhow::{Context, Result, bail, ensure};
use std::ops::Range;
use wasmparser::{
    ElementItems, ElementKind, Export, ExternalKind, FunctionBody, GlobalType, KnownCustom, MemoryType, Name,
    Operator, Parser, Payload, TableType, TypeRef,
};

/// A direct call in a function's body.
pub struct Call {
    /// The instruction's position in [`Function::body`].
    pub at: Range<usize>,
    pub callee: u32,
}

/// An imported or defined function.
#[derive(Default)]
pub struct Function<'a> {
    /// The demangled symbol, or an empty string.
    pub name: &'a str,
    pub type_index: u32,
    /// Empty for an import.
    pub body: &'a [u8],
    pub calls: Vec<Call>,
}

/// An active element segment: functions that can be called through a pointer.
pub struct Pointers<'a> {
    pub table: Option<u32>,
    pub offset: wasmparser::ConstExpr<'a>,
    pub functions: Vec<u32>,
}

/// A program, as rustc and wasm-bindgen write it.
#[derive(Default)]
pub struct Program<'a> {
    /// The ID and content of each section, except custom ones.
    pub sections: Vec<(u8, &'a [u8])>,
    /// The number of parameters of each type.
    pub parameters: Vec<u32>,
    /// The module and name of each import. They are the first of [`Self::functions`].
    pub imports: Vec<(&'a str, &'a str)>,
    pub functions: Vec<Function<'a>>,
    pub tables: Vec<TableType>,
    pub memories: Vec<MemoryType>,
    pub globals: Vec<GlobalType>,
    pub exports: Vec<Export<'a>>,
    pub pointers: Vec<Pointers<'a>>,
}

impl<'a> Program<'a> {
    /// Parses a program. Features that splitting would break are refused.
    pub fn read(bytes: &'a [u8]) -> Result<Program<'a>> {
        let mut program = Program::default();
        let mut bodies = 0;
        for payload in Parser::new(0).parse_all(bytes) {
            let payload = payload?;
            if let Some((id @ 1.., range)) = payload.as_section() {
                program.sections.push((id, &bytes[range.start as usize..range.end as usize]));
            }
            if let Payload::CodeSectionEntry(body) = payload {
                let function = program.functions.get_mut(program.imports.len() + bodies);
                let function = function.context("a body has no function")?;
                (function.body, function.calls) = (body.as_bytes(), calls_in(&body)?);
                bodies += 1;
            } else {
                program.read_section(payload)?;
            }
        }
        Ok(program)
    }

    fn read_section(&mut self, payload: Payload<'a>) -> Result<()> {
        match payload {
            Payload::TypeSection(types) => {
                for function_type in types.into_iter_err_on_gc_types() {
                    self.parameters.push(function_type?.params().len() as u32);
                }
            }
            Payload::ImportSection(imports) => {
                for import in imports.into_imports() {
                    let import = import?;
                    let TypeRef::Func(type_index) = import.ty else {
                        bail!("the import {} is not a function", import.name);
                    };
                    self.imports.push((import.module, import.name));
                    self.functions.push(Function { type_index, ..Function::default() });
                }
            }
            Payload::FunctionSection(types) => {
                for type_index in types {
                    self.functions.push(Function { type_index: type_index?, ..Function::default() });
                }
            }
            Payload::TableSection(tables) => {
                self.tables = tables.into_iter().map(|table| Ok(table?.ty)).collect::<Result<_>>()?;
            }
            Payload::MemorySection(memories) => {
                self.memories = memories.into_iter().collect::<Result<_, _>>()?
            }
            Payload::GlobalSection(globals) => {
                self.globals = globals.into_iter().map(|global| Ok(global?.ty)).collect::<Result<_>>()?;
            }
            Payload::ExportSection(exports) => {
                self.exports = exports.into_iter().collect::<Result<_, _>>()?
            }
            Payload::ElementSection(segments) => {
                for segment in segments {
                    self.pointers.push(pointers(segment?)?);
                }
            }
            Payload::CustomSection(section) => self.read_names(section.as_known())?,
            Payload::StartSection { .. } | Payload::TagSection(_) => {
                bail!("start functions and exception tags are not supported")
            }
            _ => {}
        }
        Ok(())
    }

    fn read_names(&mut self, section: KnownCustom<'a>) -> Result<()> {
        let KnownCustom::Name(subsections) = section else { return Ok(()) };
        for subsection in subsections {
            let Name::Function(names) = subsection? else { continue };
            for naming in names {
                let naming = naming?;
                self.functions.get_mut(naming.index as usize).context("a name has no function")?.name =
                    naming.name;
            }
        }
        Ok(())
    }

    /// Returns the functions that JavaScript can call.
    pub fn exported(&self) -> impl Iterator<Item = u32> {
        self.exports.iter().filter(|export| export.kind == ExternalKind::Func).map(|export| export.index)
    }

    /// Returns the functions that can be called through a pointer.
    pub fn pointed_to(&self) -> impl Iterator<Item = u32> {
        self.pointers.iter().flat_map(|segment| segment.functions.iter().copied())
    }
}

fn pointers(segment: wasmparser::Element<'_>) -> Result<Pointers<'_>> {
    let (ElementKind::Active { table_index, offset_expr }, ElementItems::Functions(functions)) =
        (segment.kind, segment.items)
    else {
        bail!("only active element segments of function indexes are supported");
    };
    let functions = functions.into_iter().collect::<Result<_, _>>()?;
    Ok(Pointers { table: table_index, offset: offset_expr, functions })
}

fn calls_in(body: &FunctionBody<'_>) -> Result<Vec<Call>> {
    let start = body.range().start;
    let mut operators = body.get_operators_reader()?;
    let mut calls = Vec::new();
    while !operators.eof() {
        let (operator, at) = operators.read_with_offset()?;
        if let Operator::Call { function_index } = operator {
            let at = (at - start) as usize..(operators.original_position() - start) as usize;
            calls.push(Call { at, callee: function_index });
        }
        // These name a function or a segment by an index that differs in a part.
        let names_an_index = matches!(
            operator,
            Operator::RefFunc { .. }
                | Operator::ReturnCall { .. }
                | Operator::MemoryInit { .. }
                | Operator::DataDrop { .. }
                | Operator::TableInit { .. }
                | Operator::ElemDrop { .. }
        );
        ensure!(!names_an_index, "the instruction {operator:?} is not supported");
    }
    Ok(calls)
}
