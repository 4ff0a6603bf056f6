//! Checks the arguments of simple programs such as `rm`, `cp` and `shutdown` before they run.
//!
//! Each accepted option is either implemented or has no effect on the simulation. Any other is refused,
//! because ignoring it could give a wrong result.

use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// Each row has program names, their options that take a value, and all their options.
const USAGE: [(&str, &str, &str); 6] = [
    ("rm", "", "r R f v recursive force verbose"),
    ("cp mv", "", "r R a p f v recursive archive force verbose preserve"),
    ("scp", "i P o F J", "i P o F J r p q C v 3"),
    ("rsync", "e", "e a r v z h P q p t archive verbose compress progress partial"),
    ("hostname", "", "i I s f"),
    ("reboot poweroff shutdown", "", "r h P"),
];

/// Refuses options that the check would otherwise silently ignore.
pub fn check(program: &str, args: &[String]) -> Run<()> {
    let Some((_, valued, known)) = USAGE.iter().find(|row| row.0.split(' ').any(|name| name == program))
    else {
        return Ok(());
    };
    let options = Options::of(args, valued);
    options.only(program, known)?;
    let is_supported = match (program, &options.rest[..]) {
        ("shutdown", [time, ..]) => matches!(time.as_str(), "now" | "+0" | "0"),
        ("shutdown", []) => {
            return Err("Without a time, `shutdown` waits for a minute. Write `shutdown now`.".into());
        }
        ("hostname", [_, ..]) => false,
        _ => true,
    };
    if is_supported {
        Ok(())
    } else {
        Err(format!("This form of `{program}` is not supported here. Write a simpler one.").into())
    }
}
