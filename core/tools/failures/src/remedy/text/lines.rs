//! Edits single lines of configuration files, commands and scripts.
//!
//! Each `with_…` function returns the lines that replace one line, or `None` if it does not apply. For
//! example, `with_exec` turns `redis-server a.conf` into `exec redis-server a.conf`. `edit` applies such a
//! function to a whole text. These are heuristics, not parsers, so the audit tests the patched files.

use vitrine_kubernetes::manifest::Value;
use vitrine_kubernetes::manifest::fields::text;

/// Takes a file's name and one of its lines, and returns the replacement lines, if any. The name is empty for
/// a script in a container's command.
pub type LineEdit<'a> = &'a dyn Fn(&str, &str) -> Option<Vec<String>>;

const QUOTES: [char; 2] = ['"', '\''];

/// Returns whether a word is the server's program, with or without a path.
pub fn is_server(word: &str) -> bool {
    word.rsplit('/').next().is_some_and(|name| ["redis-server", "valkey-server"].contains(&name))
}

/// Normalizes a directive's name so that aliases compare equal, such as `slaveof` and `replicaof`.
pub fn canonical(name: &str) -> String {
    name.to_ascii_lowercase().replace("slave", "replica").replace("primary", "master")
}

/// Returns whether a script runs anything but `echo` or `exit` after the command in its first line. An `exec`
/// there would skip those commands. Other branches of an `if` or a `case` do not count.
fn has_later_commands(lines: &[&str]) -> bool {
    let mut is_other_branch = false;
    lines.iter().map(|it| it.trim()).skip_while(|it| it.ends_with('\\')).skip(1).any(|line| {
        match line.split(' ').next().unwrap_or_default() {
            "else" | "elif" | ";;" => is_other_branch = true,
            "fi" | "esac" => is_other_branch = false,
            "" | "\"" | "'" => {}
            "echo" | "exit" if !line.contains(['>', '|', '&', ';', '(', '`']) => {}
            word => return !is_other_branch && !word.starts_with('#'),
        }
        false
    })
}

/// Edits the lines of a text, except comments, and adds no `exec` that would skip later commands.
/// Returns whether the edit applied to any.
pub fn edit(file: &str, text: &mut String, edit: LineEdit) -> bool {
    let mut has_applied = false;
    let lines = Vec::from_iter(text.split('\n'));
    let edited = |(at, &line): (usize, &&str)| {
        let new = edit(file, line).filter(|_| !line.trim_start().starts_with('#'));
        let new = new
            .filter(|new| with_exec(file, line).as_ref() != Some(new) || !has_later_commands(&lines[at..]));
        has_applied |= new.is_some();
        new.unwrap_or_else(|| vec![line.to_owned()])
    };
    *text = lines.iter().enumerate().flat_map(edited).collect::<Vec<_>>().join("\n");
    has_applied
}

/// Appends a line. The text ends with a newline only if it did before, or was empty.
pub fn append(conf: &mut String, line: &str) {
    conf.extend(if conf.is_empty() || conf.ends_with('\n') { [line, "\n"] } else { ["\n", line] });
}

/// Replaces or appends `--DIRECTIVE VALUE` in a list of arguments.
pub fn set_argument(words: &mut Vec<Value>, directive: &str, value: &str) {
    let option = format!("--{directive}");
    let is_option = |word: &Value| text(word).split(' ').next().map(canonical) == Some(canonical(&option));
    let start = words.iter().position(is_option).unwrap_or(words.len());
    let end = (start + 1..words.len()).find(|&at| text(&words[at]).starts_with("--")).unwrap_or(words.len());
    let values: Vec<&str> =
        if directive.ends_with("-limit") { value.split(' ').collect() } else { vec![value] };
    words.splice(start..end, [option.as_str()].into_iter().chain(values).map(Value::from));
}

/// Replaces the word that comes `skip` words after the first `keyword`, and keeps any quotes around it. For
/// example, the keyword `--save` with a `skip` of 1 replaces that option's first value.
fn with_word(line: &str, keyword: &str, skip: usize, value: &str) -> Option<Vec<String>> {
    let mut words: Vec<String> = line.split(' ').map(str::to_owned).collect();
    let is_keyword = |word: &str| canonical(word.trim_matches(QUOTES)) == canonical(keyword);
    let start = words.iter().position(|word| word.rsplit('=').next().is_some_and(is_keyword))?;
    let word = words[start..].iter_mut().filter(|word| !word.is_empty()).nth(skip)?;
    let old = word.trim_start_matches(QUOTES).trim_end_matches(['"', '\'', ')', ';']).to_owned();
    *word = word.replacen(&old, value, 1);
    Some(vec![words.join(" ")])
}

/// Changes the value in a line that sets a directive, or that echoes such a line.
pub fn with_directive(line: &str, directive: &str, value: &str) -> Option<Vec<String>> {
    let (name, old) = line.trim_start().split_once([' ', '\t'])?;
    if line.contains("echo ") && line.contains('>') && !value.contains(' ') {
        return with_word(line, directive, 1, value);
    }
    let is_other_class = ["normal ", "pubsub "].iter().any(|class| old.contains(class));
    (canonical(name) == canonical(directive) && !is_other_class)
        .then(|| vec![format!("{}{value}", &line[..line.len() - old.trim_start().len()])])
}

/// Changes the value of an option on a command line.
pub fn with_option_value(line: &str, directive: &str, value: &str) -> Option<Vec<String>> {
    with_word(line, &format!("--{directive}"), 1, value).filter(|_| !value.contains(' '))
}

/// Returns the start and end, in bytes, of the command in a line that starts a server, with its arguments.
pub fn server_command(line: &str) -> Option<(usize, usize)> {
    let name_start = line.rfind("redis-server").or(line.rfind("valkey-server"))?;
    let before = line[..name_start].trim_end_matches(|c: char| c.is_alphanumeric() || "/._-".contains(c));
    let lead = before.trim_end().trim_end_matches("exec").trim_end();

    // The name must begin a command: at the start of the line, after a separator, or after `sh -c`.
    let is_command_start =
        lead.is_empty() || lead.ends_with([';', '&']) || lead.trim_end_matches(QUOTES).ends_with("c ");
    let rest = line[name_start..].split([';', '&', '|', '>', '#']).next()?.trim_end();
    // An unpaired quote closes the script of `sh -c`.
    let is_unpaired = |c: char| QUOTES.contains(&c) && rest.matches(c).count() % 2 == 1;
    let rest = rest.strip_suffix(is_unpaired).or(rest.strip_suffix('\\')).unwrap_or(rest).trim_end();
    (is_command_start && is_server(rest.split(' ').next()?))
        .then_some((before.len(), name_start + rest.len()))
}

/// Adds a directive as an option to the command that starts a server.
pub fn with_option(line: &str, directive: &str) -> Option<Vec<String>> {
    let (start, end) = server_command(line)?;
    (!line[start..end].contains("sentinel"))
        .then(|| vec![format!("{} --{directive}{}", &line[..end], &line[end..])])
}

/// Puts `exec` before a command that starts a server in the foreground.
pub fn with_exec(file: &str, line: &str) -> Option<Vec<String>> {
    let (before, command) = line.split_at(server_command(line)?.0);
    // In a list of arguments, an item that is only the program's name is not a script, and takes no `exec`.
    let is_script = !file.is_empty() || !is_server(line);
    (is_script && !command.contains(['|', '&', ';']) && !before.trim_end().ends_with("exec"))
        .then(|| vec![format!("{before}exec {command}")])
}

/// Changes the value in a line that sets a Sentinel's option.
pub fn with_sentinel_value(line: &str, option: &str, value: &str) -> Option<Vec<String>> {
    // The forms are `sentinel monitor NAME HOST PORT QUORUM` and `sentinel OPTION NAME VALUE`.
    let (keyword, skip) = if option == "quorum" { ("monitor", 4) } else { (option, 2) };
    with_word(line, keyword, skip, value)
        .filter(|_| line.to_ascii_lowercase().contains(&format!("sentinel {keyword} ")))
}

/// Adds a Sentinel's option after `sentinel monitor`.
pub fn with_sentinel_option(line: &str, option: &str, value: &str) -> Option<Vec<String>> {
    let (indent, rest) =
        line.split_once("sentinel monitor ").filter(|it| it.0.trim().is_empty() && option != "quorum")?;
    Some(vec![
        line.to_owned(),
        format!("{indent}sentinel {option} {} {value}", rest.split_whitespace().next()?),
    ])
}
