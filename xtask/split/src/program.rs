//! Reads a linked WebAssembly program: its sections, its functions, the calls between them, and its static data.

use anyhow::{Context, Result, bail, ensure};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ops::Range;
use wasm_encoder::reencode::{self, Reencode};
use wasmparser::{
    ConstExpr, DataKind, DataSectionReader, ElementItems, ElementKind, Export, ExternalKind, FunctionBody,
    GlobalType, KnownCustom, LinkingSectionReader, MemArg, MemoryType, Name, NameSectionReader, Operator,
    Parser, Payload, RelocSectionReader, TableType, TypeRef,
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
    /// The numbers that may be addresses: the operands of `i32.const`, and the offsets of loads and stores.
    pub constants: Vec<u32>,
}

/// An active data segment.
pub struct Segment<'a> {
    pub address: u32,
    /// The position of [`Self::bytes`] in the data section.
    pub offset: usize,
    pub bytes: &'a [u8],
}

/// An active element segment: functions that can be called through a pointer.
pub struct Pointers<'a> {
    pub table: Option<u32>,
    pub offset: ConstExpr<'a>,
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
    /// The initial values of the globals of type `i32`.
    pub global_values: Vec<u32>,
    pub exports: Vec<Export<'a>>,
    pub pointers: Vec<Pointers<'a>>,
    pub segments: Vec<Segment<'a>>,
    /// The linker's symbol table.
    pub linking: Option<LinkingSectionReader<'a>>,
    /// The linker's relocations, by the name of their section.
    pub relocations: BTreeMap<&'a str, RelocSectionReader<'a>>,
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
                function.read_body(&body)?;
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
                for global in globals {
                    let global = global?;
                    self.globals.push(global.ty);
                    self.global_values.extend(i32_of(&global.init_expr));
                }
            }
            Payload::ExportSection(exports) => {
                self.exports = exports.into_iter().collect::<Result<_, _>>()?
            }
            Payload::ElementSection(segments) => {
                for segment in segments {
                    self.pointers.push(pointers(segment?)?);
                }
            }
            Payload::DataSection(segments) => self.segments = data_segments(segments)?,
            Payload::CustomSection(section) => match section.as_known() {
                KnownCustom::Name(names) => self.read_names(names)?,
                KnownCustom::Linking(linking) => self.linking = Some(linking),
                KnownCustom::Reloc(relocations) => {
                    self.relocations.insert(section.name(), relocations);
                }
                _ => {}
            },
            Payload::StartSection { .. } | Payload::TagSection(_) => {
                bail!("start functions and exception tags are not supported")
            }
            _ => {}
        }
        Ok(())
    }

    fn read_names(&mut self, subsections: NameSectionReader<'a>) -> Result<()> {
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

pub fn data_segments(section: DataSectionReader<'_>) -> Result<Vec<Segment<'_>>> {
    let start = section.range().start;
    let mut segments = Vec::new();
    for segment in section {
        let segment = segment?;
        let DataKind::Active { memory_index: 0, offset_expr } = segment.kind else {
            bail!("only active data segments of the first memory are supported");
        };
        let address = i32_of(&offset_expr).context("a data segment's address is not a constant")?;
        let offset = (segment.range.end - start) as usize - segment.data.len();
        segments.push(Segment { address, offset, bytes: segment.data });
    }
    Ok(segments)
}

fn i32_of(expression: &ConstExpr<'_>) -> Option<u32> {
    let mut operators = expression.get_operators_reader();
    match (operators.read(), operators.read()) {
        (Ok(Operator::I32Const { value }), Ok(Operator::End)) => Some(value as u32),
        _ => None,
    }
}

/// Collects the offsets of loads and stores. The re-encoder knows which instructions have one.
struct Offsets<'a>(&'a mut Vec<u32>);

impl Reencode for Offsets<'_> {
    type Error = Infallible;

    fn mem_arg(&mut self, argument: MemArg) -> Result<wasm_encoder::MemArg, reencode::Error> {
        self.0.push(argument.offset as u32);
        reencode::utils::mem_arg(self, argument)
    }
}

impl<'a> Function<'a> {
    fn read_body(&mut self, body: &FunctionBody<'a>) -> Result<()> {
        self.body = body.as_bytes();
        let start = body.range().start;
        let mut operators = body.get_operators_reader()?;
        while !operators.eof() {
            let (operator, at) = operators.read_with_offset()?;
            if let Operator::Call { function_index } = operator {
                let at = (at - start) as usize..(operators.original_position() - start) as usize;
                self.calls.push(Call { at, callee: function_index });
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
            if let Operator::I32Const { value } = operator {
                self.constants.push(value as u32);
            }
            Offsets(&mut self.constants).instruction(operator)?;
        }
        Ok(())
    }
}
