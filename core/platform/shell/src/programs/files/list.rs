//! `ls` and `du`. Every file belongs to the user `redis`, and was changed just now.

use super::lookup::walk;
use super::{Entry, FileError, FileSystem, Problem, Question, child, expand_all, for_each_operand};
use crate::errno::NOT_FOUND;
use crate::options::Options;
use crate::{Run, format_date};
use std::cmp::Reverse;
use vitrine_collections::OrderBy;

/// The size of a disk block, and of a folder, in bytes.
const BLOCK_LEN: u64 = 4 << 10;
/// What one row counts against the host's limit on work, in bytes of text.
const ROW_COST: usize = 256;

/// A name as it is printed, and what it stands for.
type Row = (String, Entry);

fn len_of(entry: Entry) -> u64 {
    if let Entry::File(len) = entry { len } else { BLOCK_LEN }
}

/// Returns the bytes that an entry occupies on the disk.
fn usage_of(entry: Entry) -> u64 {
    len_of(entry).div_ceil(BLOCK_LEN) * BLOCK_LEN
}

/// Formats a size as `-h` does: rounded up, and with a decimal below 10.
fn human_size(len: u64) -> String {
    let units = [('G', 1 << 30), ('M', 1 << 20), ('K', 1 << 10)];
    let Some((suffix, unit)) = units.into_iter().find(|(_, unit)| len >= *unit) else {
        return len.to_string();
    };
    match (len * 10).div_ceil(unit) {
        tenths @ ..100 => format!("{}.{}{suffix}", tenths / 10, tenths % 10),
        _ => format!("{}{suffix}", len.div_ceil(unit)),
    }
}

/// Formats disk usage, which is in KiB without `-h`.
fn usage_text(bytes: u64, options: &Options<'_>) -> String {
    if options.has("h") { human_size(bytes) } else { (bytes >> 10).to_string() }
}

/// Returns the operands, which default to the working directory.
fn operands(options: &Options<'_>) -> Vec<String> {
    if options.rest.is_empty() { vec![".".to_owned()] } else { options.rest.clone() }
}

/// Lists the files among its operands first, and then each folder.
pub fn ls(files: &mut dyn FileSystem, args: &[String]) -> Run {
    let mut options = Options::of(args, "");
    options.rename_count("1");
    options.only("ls", "1 a A d F h l p r R S t color")?;
    let mut paths = expand_all(files, &operands(&options))?;
    paths.order();

    let mut status = 0;
    let mut rows = Vec::new();
    let mut folders = Vec::new();
    for path in &paths {
        files.spend(files.operand_cost())?;
        match files.entry(path)? {
            Entry::Unknown if files.guess(path, Question::Exists)? => drop(files.print_unknown()?),
            Entry::Missing | Entry::Unknown => {
                status =
                    files.report(&FileError { program: "ls", path, problem: Problem::Operand(NOT_FOUND) })?;
            }
            Entry::Folder if !options.has("d") => folders.push(path.clone()),
            entry => rows.push((path.clone(), entry)),
        }
    }
    let mut needs_gap = !rows.is_empty();
    print_rows(files, rows, &options)?;

    // `folders` is a stack, to which `-R` adds the subfolders.
    if !options.has("r") {
        folders.reverse();
    }
    while let Some(folder) = folders.pop() {
        if paths.len() > 1 || options.has("R") {
            files.print(&format!("{}{folder}:\n", if needs_gap { "\n" } else { "" }))?;
        }
        needs_gap = true;

        let Some(rows) = rows_of(files, &folder, &options)? else {
            files.print_unknown()?;
            continue;
        };
        let is_subfolder = |(name, entry): &&Row| *entry == Entry::Folder && name != "." && name != "..";
        if options.has("R") {
            folders.extend(rows.iter().rev().filter(is_subfolder).map(|(name, _)| child(&folder, name)));
        }
        if options.has("l") {
            let total = rows.iter().map(|(_, entry)| usage_of(*entry)).sum();
            files.print(&format!("total {}\n", usage_text(total, &options)))?;
        }
        print_rows(files, rows, &options)?;
    }
    Ok(status)
}

/// Returns the rows of a folder, or `None` if its contents are unknown.
fn rows_of(files: &mut dyn FileSystem, folder: &str, options: &Options<'_>) -> Run<Option<Vec<Row>>> {
    let Some(mut names) = files.names_in(folder)? else { return Ok(None) };
    names.retain(|name| options.has("a A") || !name.starts_with('.'));
    let needs_entries = options.has("F l p R S") || files.is_terminal();

    let mut rows = Vec::new();
    if options.has("a") {
        rows.extend([".", ".."].map(|name| (name.to_owned(), Entry::Folder)));
    }
    for name in names {
        let mut entry = Entry::Unknown;
        if needs_entries {
            files.spend(ROW_COST)?;
            entry = files.entry(&child(folder, &name))?;
        }
        rows.push((name, entry));
    }
    Ok(Some(rows))
}

fn print_rows(files: &mut dyn FileSystem, mut rows: Vec<Row>, options: &Options<'_>) -> Run {
    if rows.is_empty() {
        return Ok(0);
    }
    if options.has("S") {
        rows.order_by_key(|(_, entry)| Reverse(len_of(*entry)));
    }
    if options.has("r") {
        rows.reverse();
    }

    // A terminal would show folders in another color.
    let is_long = options.has("l");
    let marks_folders = options.has("F p") || !is_long && files.is_terminal();
    let date = format_date("%b %e %R", files.now_s() as i64, 0).unwrap_or_default();
    let text = |(name, entry): &Row| {
        let is_folder = *entry == Entry::Folder;
        let mark = if is_folder && marks_folders { "/" } else { "" };
        if !is_long {
            return format!("{name}{mark}");
        }
        let mode = if is_folder { "drwxr-xr-x 2" } else { "-rw-r--r-- 1" };
        let size = if options.has("h") { human_size(len_of(*entry)) } else { len_of(*entry).to_string() };
        format!("{mode} redis redis {size:>8} {date} {name}{mark}")
    };

    let separator = if files.is_terminal() && !options.has("1 l") { "  " } else { "\n" };
    files.print(&(Vec::from_iter(rows.iter().map(text)).join(separator) + "\n"))
}

/// Prints the total of each operand, as `du -s` does.
pub fn du(files: &mut dyn FileSystem, args: &[String]) -> Run {
    let options = Options::of(args, "");
    options.only("du", "s h k")?;
    for_each_operand(files, "du", &operands(&options), &|files, path| {
        match walk(files, path)? {
            None => files.print_unknown()?,
            Some(found) if found.is_empty() => return Ok(Some(NOT_FOUND)),
            Some(found) => {
                let total = found.iter().map(|(_, entry)| usage_of(*entry)).sum();
                files.print(&format!("{}\t{path}\n", usage_text(total, &options)))?
            }
        };
        Ok(None)
    })
}
