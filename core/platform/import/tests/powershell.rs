//! start.ps1 on a machine without Redis: it starts vitrine-server for each node, and stops them.
//!
//! Elsewhere than on Windows the test needs PowerShell 7:
//! `cargo test --workspace --test powershell -- --ignored`.

use std::fs::File;
use std::io::{Cursor, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use vitrine_core::sim::language::Scenario;
use vitrine_import::outgoing::{Place, real_servers};
use vitrine_launch::port::TO_BUS;

const POWERSHELL: &str = if cfg!(windows) { "powershell.exe" } else { "pwsh" };
const PASSWORD: &str = "it's \"größer\" $1";
const NODES: u16 = 6;

/// The unpacked archive. Its servers end with the test, also when that fails.
struct Servers(PathBuf);

impl Drop for Servers {
    fn drop(&mut self) {
        self.start_ps1("stop");
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

impl Servers {
    /// Runs the script with nothing on `PATH`: whether it succeeded, and what it printed.
    fn start_ps1(&self, action: &str) -> (bool, String) {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let program =
            std::env::split_paths(&path).map(|dir| dir.join(POWERSHELL)).find(|file| file.is_file());
        // Into a file: the servers would keep a pipe open.
        let said = self.0.join("said.txt");
        let mut command = Command::new(program.expect("PowerShell is on PATH"));
        command.args(["-NoProfile", "-ExecutionPolicy", "Bypass", "-File"]).arg(self.0.join("start.ps1"));
        command.arg(action).env("PATH", "").stdin(Stdio::null()).stdout(File::create(&said).unwrap());
        let is_success = command.status().unwrap().success();
        (is_success, String::from_utf8_lossy(&std::fs::read(said).unwrap()).into_owned())
    }
}

/// The replies of a node to a command; nothing if it does not run.
fn ask(port: u16, command: &str) -> String {
    let mut replies = String::new();
    if let Ok(mut stream) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)) {
        let login = format!("*2\r\n$4\r\nAUTH\r\n${}\r\n{PASSWORD}\r\n", PASSWORD.len());
        let _ = stream.write_all(format!("{login}{command}\r\nQUIT\r\n").as_bytes());
        let _ = stream.read_to_string(&mut replies);
    }
    replies
}

/// Asks cargo for vitrine-server. Building it as for its own tests reuses the engine that this test was built with.
fn built_server() -> PathBuf {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["test", "--no-run", "--package", "vitrine-server", "--test", "server"]);
    let output =
        cargo.arg("--message-format=json-render-diagnostics").stderr(Stdio::inherit()).output().unwrap();
    assert!(output.status.success(), "vitrine-server does not build");

    let messages = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<serde_json::Value>();
    let server = messages.map(Result::unwrap).find(|message| message["target"]["kind"][0] == "bin");
    server.unwrap()["executable"].as_str().unwrap().into()
}

#[test]
#[cfg_attr(not(windows), ignore = "needs PowerShell")]
fn vitrine_server_beside_the_script_is_all_that_it_needs() {
    let lines = "vitrine 1\nexpect formed within 30s\ncluster> SET color blue\nexpect ok\n";
    let (world, _) = Scenario::parse(lines).unwrap().run(u64::MAX).unwrap();
    let is_free = |port: u16| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
    // Behind the ports of real_servers.rs.
    let mut all_ports = (18_400..18_450).step_by(NODES.into()).map(|first| first..first + NODES);
    let ports =
        all_ports.find(|ports| ports.clone().all(|port| is_free(port) && is_free(port + TO_BUS))).unwrap();
    let place = Place::typed("127.0.0.1", &ports.start.to_string(), PASSWORD).unwrap();
    let saved = real_servers(&world, &place, 1_900_000_000_000_000).unwrap();
    let servers = Servers(std::env::temp_dir().join(format!("vitrine powershell {}", std::process::id())));
    zip::ZipArchive::new(Cursor::new(saved.zip)).unwrap().extract(&servers.0).unwrap();

    let (is_success, said) = servers.start_ps1("start");
    assert!(!is_success && said.contains("put vitrine-server.exe"), "{said}");

    let name = format!("vitrine-server{}", std::env::consts::EXE_SUFFIX);
    std::fs::copy(built_server(), servers.0.join(name)).unwrap();
    let (is_success, said) = servers.start_ps1("start");
    assert!(is_success && said.starts_with("Ready: 6 servers"), "{said}");
    assert!(ports.clone().all(|port| ask(port, "CLUSTER INFO").contains("cluster_state:ok")));
    assert!(ports.clone().any(|port| ask(port, "GET color").contains("blue")));

    assert_eq!(servers.start_ps1("stop"), (true, String::new()));
    assert!(ports.clone().all(|port| ask(port, "PING").is_empty()));
}
