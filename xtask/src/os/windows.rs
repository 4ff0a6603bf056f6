//! Windows 10 and later. Its shell is PowerShell.

use std::fs::Metadata;
use std::io;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use win32job::{ExtendedLimitInfo, Job};

/// What may follow a program's name in the name of its file. Not nothing: the file `npm` beside `npm.cmd` is a script for sh.
pub const PROGRAM_ENDINGS: &[&str] = &[".exe", ".cmd"];
/// What a shell takes around a word with blanks.
pub const QUOTE: char = '"';
/// The variable that names the user's folder.
pub const HOME: &str = "USERPROFILE";
/// The line that gives a shell the variables of `cargo xtask env`.
pub const USE_ENV: &str = "cargo xtask env | Invoke-Expression";
/// How to get curl and tar, as the end of a sentence.
pub const GET_CURL_AND_TAR: &str = "update Windows, which has curl and tar since version 1803 of Windows 10";

/// The line that sets a variable in PowerShell, or removes it. The line is ASCII, because PowerShell reads what a program prints in the code
/// page of the country.
pub fn export(key: &str, value: Option<&str>) -> String {
    let Some(value) = value else { return format!("$env:{key} = $null") };
    let written = |unit: u16| match u8::try_from(unit) {
        Ok(byte @ b' '..=b'~') if !b"\"$`".contains(&byte) => char::from(byte).to_string(),
        _ => format!("$([char]{unit})"),
    };
    format!("$env:{key} = \"{}\"", value.encode_utf16().map(written).collect::<String>())
}

/// What empties the current line of a terminal. Blanks, because the older console window prints escape codes as they are.
pub fn clear_line() -> String {
    format!("\r{:1$}\r", "", crate::progress::HEARTBEAT_LEN_MAX)
}

/// Windows has no such permission.
pub fn may_execute(_: &Metadata) -> bool {
    true
}

/// The program that unpacks archives: Windows's own. Git's may come first on `PATH`; it reads no zip, and takes `C:` for a host.
pub fn tar() -> Option<PathBuf> {
    crate::process::program_in(&PathBuf::from(std::env::var_os("SystemRoot")?).join("System32"), "tar")
}

/// [`end_descendants`] needs no preparation.
pub fn prepare(_: &mut Command) {}

/// Output is always blocking here.
pub fn restore_blocking_output() {}

/// Ends what a child has started.
pub fn end_descendants(child: &Child) {
    let mut taskkill = Command::new("taskkill");
    taskkill.args(["/F", "/T", "/PID", &child.id().to_string()]);
    let _ = taskkill.stdout(Stdio::null()).stderr(Stdio::null()).status();
}

/// Has Windows end every process that is started from now on when this one ends, in whatever way.
pub fn end_children_with_this_process() -> io::Result<()> {
    let job = Job::create_with_limit_info(ExtendedLimitInfo::new().limit_kill_on_job_close())?;
    job.assign_current_process()?;
    // Its handle has to stay open as long as this process lives.
    std::mem::forget(job);
    Ok(())
}

/// Never changes: a child does not outlive its parent after [`end_children_with_this_process`].
pub fn parent_id() -> u32 {
    0
}

/// A process cannot be replaced, so this one waits for the other program and ends as that does. Returns only if it does not start.
pub fn become_program(command: &mut Command) -> io::Error {
    match command.status() {
        Ok(status) => std::process::exit(status.code().unwrap_or(1)),
        Err(error) => error,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn powershell_gets_a_value_as_it_is() {
        assert_eq!(export("A", Some(r"C:\Jörg's $x")), r#"$env:A = "C:\J$([char]246)rg's $([char]36)x""#);
        assert_eq!(export("A", None), "$env:A = $null");
    }
}
