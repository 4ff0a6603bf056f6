//! Parses the command line of redis-server and redis-sentinel: `[FILE] [--DIRECTIVE VALUE ...] [-]`.

use vitrine_node::resp::quoting::quote;

/// A first argument that makes the program print something and exit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Query {
    Version,
    Help,
}

/// An option, which the server reads as a line of its configuration.
#[derive(Debug, PartialEq, Eq)]
pub struct Directive<'a> {
    /// Empty for stray words before the first option.
    pub name: &'a str,
    pub values: Vec<&'a str>,
}

impl Directive<'_> {
    pub fn line(&self) -> String {
        let mut line = self.name.to_owned();
        for value in &self.values {
            let is_plain =
                !value.is_empty() && value.chars().all(|c| c.is_ascii_graphic() && !"\"'\\".contains(c));
            line.extend([" ", &if is_plain { (*value).to_owned() } else { quote(value.as_bytes()) }]);
        }
        line
    }
}

/// The command line of a server or a Sentinel.
#[derive(Debug)]
pub struct ServerCall<'a> {
    pub query: Option<Query>,
    pub is_sentinel: bool,
    /// The configuration file, which can only be the first argument.
    pub file: Option<&'a str>,
    /// With `-`, it reads more of the configuration from the standard input, after the file.
    pub reads_input: bool,
    /// They override the file and the input.
    pub options: Vec<Directive<'a>>,
}

impl<'a> ServerCall<'a> {
    pub fn of(program: &str, args: &'a [String]) -> ServerCall<'a> {
        let first = args.first().map(String::as_str);
        let file = first.filter(|first| !first.starts_with('-'));
        let rest = &args[usize::from(file.is_some())..];
        let without_dash = match rest {
            [dash, options @ ..] | [options @ .., dash] if dash == "-" => Some(options),
            _ => None,
        };
        ServerCall {
            query: match first {
                Some("-v" | "--version") => Some(Query::Version),
                Some("-h" | "--help") => Some(Query::Help),
                _ => None,
            },
            is_sentinel: program.ends_with("sentinel") || args.iter().any(|arg| arg == "--sentinel"),
            file,
            reads_input: without_dash.is_some(),
            options: directives_of(without_dash.unwrap_or(rest)),
        }
    }

    /// Returns the options as lines, without a final line break.
    pub fn lines(&self) -> String {
        let lines = Vec::from_iter(self.options.iter().map(Directive::line));
        lines.join("\n").trim_start_matches('\n').to_owned()
    }
}

/// Groups arguments such as `--port 7000` into directives, as `main` in server.c does.
fn directives_of(args: &[String]) -> Vec<Directive<'_>> {
    let mut directives = Vec::<Directive<'_>>::new();
    // An option's first value may begin with `--`.
    let mut needs_value = false;
    for (at, arg) in args.iter().enumerate() {
        let has_no_value = args.get(at + 1).is_none_or(|next| next.starts_with("--"));
        match arg.strip_prefix("--").filter(|_| !needs_value) {
            // This only selects the program.
            Some("sentinel") if has_no_value => {}
            Some("save") if has_no_value => directives.push(Directive { name: "save", values: vec![""] }),
            Some(name) => {
                directives.push(Directive { name, values: Vec::new() });
                needs_value = !name.contains(' ');
            }
            None => {
                match directives.last_mut() {
                    Some(directive) => directive.values.push(arg),
                    None => directives.push(Directive { name: "", values: vec![arg] }),
                }
                needs_value = false;
            }
        }
    }
    directives
}

/// Converts arguments that are all options into lines. Each begins with a line break.
pub fn lines_of_arguments(args: &[String]) -> String {
    directives_of(args).iter().fold(String::new(), |lines, directive| lines + "\n" + &directive.line())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<String> {
        line.split(',').map(str::to_owned).collect()
    }

    #[test]
    fn options_become_lines() {
        for (args, lines) in [
            ("a.conf,--port,7000,--save,60,1", "port 7000\nsave 60 1"),
            ("--save,--requirepass,--x y", "save \"\"\nrequirepass \"--x y\""),
            ("a.conf,--sentinel,--sentinel,myid,1", "sentinel myid 1"),
            ("--port 7000,--dir,/a,-", "port 7000\ndir /a"),
            ("a.conf,b.conf", " b.conf"),
        ] {
            assert_eq!(ServerCall::of("redis-server", &words(args)).lines(), lines, "{args}");
        }
    }

    #[test]
    fn only_the_first_argument_is_a_file() {
        let args = words("--sentinel,a.conf,-");
        let call = ServerCall::of("redis-server", &args);
        assert_eq!((call.file, call.is_sentinel, call.reads_input), (None, true, true));
    }
}
