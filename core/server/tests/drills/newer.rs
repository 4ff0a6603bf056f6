//! What newer servers send and write is carried out, or refused with its name. The test plays the master; the commands that are
//! carried out have the form in which Valkey 9.1 passes them on.

use crate::support::{Folder, Kind, PATIENCE, Server, wait_eq, wait_for};
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use vitrine_node::resp::encode_command;

const LIBRARY: &str = "#!lua\tname=lib\nserver.register_function{function_name='f',flags={'no-writes'},\
                       callback=function()return(server.call('GET','s'))end}";
const OTHER_ENGINE: &str = "#!js\tname=lib\n";
const NOT_UNDERSTOOD: [&str; 7] = [
    "NOSUCH a",
    "XGROUP NOSUCH x g",
    "GEOSEARCHSTORE d g BYPOLYGON 3 0 0 0 3 3 0",
    "XADD x NEWER 1-1 f v",
    "INCR a NEWER",
    "RESTORE k 0 payload-of-a-later-version",
    "FUNCTION LOAD #!js\tname=lib\n",
];

/// Commands whose words are parted by spaces.
fn encoded(lines: &[&str]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for line in lines {
        encode_command(&mut bytes, &line.split(' ').map(str::as_bytes).collect::<Vec<_>>());
    }
    bytes
}

/// A string of a snapshot.
fn string(text: &str) -> Vec<u8> {
    [&(0x4000 | text.len() as u16).to_be_bytes()[..], text.as_bytes()].concat()
}

/// A master's snapshot with the string `s` and a key of the module type `AAAAAAAAA`, whose id is 0.
fn snapshot_with_module() -> Vec<u8> {
    let record = |kind: u8, key: &str, value: &str| [vec![kind], string(key), string(value)].concat();
    [
        b"REDIS0010".to_vec(),
        record(0xfa, "repl-stream-db", "0"),
        record(0xfa, "repl-id", &"a".repeat(40)),
        record(0xfa, "repl-offset", "0"),
        record(0, "s", "text"),
        [vec![7], string("document"), vec![0, 0]].concat(),
        vec![0xff],
        vec![0; 8],
    ]
    .concat()
}

/// A snapshot without keys, written by a server of this version.
fn snapshot(version: &str, library: Option<&str>) -> Vec<u8> {
    let library = library.map(|code| [vec![0xf5], string(code)].concat()).unwrap_or_default();
    [b"REDIS0011\xfa".to_vec(), string("redis-ver"), string(version), library, vec![0xff], vec![0; 8]]
        .concat()
}

struct Master(TcpListener);

impl Master {
    fn new() -> Master {
        Master(TcpListener::bind("127.0.0.1:0").unwrap())
    }

    fn replicaof(&self) -> String {
        format!("REPLICAOF 127.0.0.1 {}", self.0.local_addr().unwrap().port())
    }

    /// Gives a replica a snapshot and commands. Returns the link, and the words of the handshake.
    fn feed(&self, replica: &Server, library: Option<&str>, lines: &[&str]) -> (TcpStream, String) {
        assert_eq!(replica.run(&self.replicaof()), "OK");
        self.serve(snapshot("7.2.4", library), lines)
    }

    /// The same for a replica that connects by itself.
    fn serve(&self, snapshot: Vec<u8>, lines: &[&str]) -> (TcpStream, String) {
        let (mut link, _) = self.0.accept().unwrap();
        link.set_read_timeout(Some(PATIENCE)).unwrap();
        let mut from = BufReader::new(link.try_clone().unwrap()).lines().map(Result::unwrap);
        let mut heard = Vec::new();
        loop {
            let count: usize = from.next().unwrap()[1..].parse().unwrap();
            heard.extend(from.by_ref().take(2 * count).skip(1).step_by(2));
            if heard[heard.len() - count] == "PSYNC" {
                break;
            }
            link.write_all(b"+OK\r\n").unwrap();
        }
        let head = format!("+FULLRESYNC {} 0\r\n${}\r\n", "a".repeat(40), snapshot.len());
        link.write_all(&[head.into_bytes(), snapshot, encoded(lines)].concat()).unwrap();
        (link, heard.join(" "))
    }
}

fn start_on(file: &str, bytes: &[u8], lines: &[&str]) -> Server {
    let folder = Folder::new();
    std::fs::write(folder.join(file), bytes).unwrap();
    Server::start_in(Kind::Ours, folder, lines)
}

/// The log of a server that refuses to start on a file.
fn refusal(file: &str, bytes: &[u8], conf: &str) -> String {
    let mut server = Server::start(Kind::Ours, &[]);
    server.kill();
    server.configure(conf);
    std::fs::write(server.folder.join(file), bytes).unwrap();
    server.launch();
    assert_eq!(server.wait_exit(), Some(1));
    server.log()
}

/// Waits until a replica has given up its link, and returns the reason.
fn stopped(replica: &Server) -> String {
    wait_for("the replica stops", 30, || !replica.info("master_link_stopped").is_empty());
    assert_eq!(replica.info("master_link_status"), "down");
    assert!(!replica.run("ROLE").contains("handshake"), "it does not try again");
    replica.info("master_link_stopped")
}

#[test]
fn newer_forms_are_carried_out() {
    let lines = [
        "set s old",
        "set s new ifeq old",
        "set s wrong ifeq old",
        "set s wrong ifne new",
        "msetex 2 a 1 b 2 nx PXAT 9999999999999",
        "MULTI",
        "msetex 1 a 3 xx keepttl",
        "set b 4 ifeq 2 keepttl",
        "EXEC",
        "hsetex h PXAT 8888888888888 fields 1 f 1",
        "HPEXPIREAT h 9999999999999 xx gt fields 1 f",
        &format!("FUNCTION LOAD {LIBRARY}"),
    ];
    let replica = Server::start(Kind::Ours, &[]);
    let _link = Master::new().feed(&replica, None, &lines);
    let len = encoded(&lines).len().to_string();
    wait_eq("the stream is applied", 30, &len, || replica.info("master_repl_offset"));
    for server in [replica, start_on("appendonly.aof", &encoded(&lines), &["appendonly yes"])] {
        assert_eq!(
            ["GET s", "GET a", "GET b", "FCALL f 0"].map(|line| server.run(line)),
            ["new", "3", "4", "new"]
        );
        for line in ["PEXPIRETIME a", "PEXPIRETIME b", "HPEXPIRETIME h FIELDS 1 f"] {
            assert!(server.run(line).contains("9999999999999"), "{line}");
        }
        server.client().run_all(&["REPLICAOF NO ONE", "DEBUG RELOAD", "FCALL f 0", "FUNCTION FLUSH"]);
        for line in [lines[1], lines[4], lines[11]] {
            assert!(server.run(line).starts_with("-ERR"), "clients talk to Redis 7.0: {line}");
        }
    }
}

#[test]
fn a_replica_stops_at_what_it_does_not_understand() {
    let (master, replica) = (Master::new(), Server::start(Kind::Ours, &[]));
    for line in NOT_UNDERSTOOD {
        for (begin, end) in [("PING", "PING"), ("MULTI", "EXEC")] {
            let (_link, heard) =
                master.feed(&replica, None, &["SET a 1", begin, line, "SET a 2", end, "SET a 3"]);
            assert!(!heard.contains("PSYNC aaaaaaaa"), "it asks for a full copy: {heard}");
            let why = stopped(&replica);
            assert!(
                why.contains(line.split(' ').next().unwrap()) && why.ends_with(&master.replicaof()),
                "{why}"
            );
            assert_eq!(replica.run("GET a"), "1", "{line}");
        }
    }
}

#[test]
fn a_start_ends_at_what_is_not_understood() {
    for line in NOT_UNDERSTOOD {
        for lines in [&[line][..], &["MULTI", line, "EXEC"]] {
            let log = refusal("appendonly.aof", &encoded(lines), "appendonly yes\n").to_uppercase();
            assert!(log.contains(line.split(' ').next().unwrap()) && log.contains("BGREWRITEAOF"), "{log}");
        }
    }
}

#[test]
fn a_snapshot_with_a_library_that_does_not_load_is_refused() {
    let log = refusal("dump.rdb", &snapshot("7.2.4", Some(OTHER_ENGINE)), "");
    assert!(log.contains("name=lib") && log.contains("FUNCTION DELETE"), "{log}");
    for load in ["repl-diskless-load disabled", "repl-diskless-load swapdb"] {
        let (master, replica) = (Master::new(), Server::start(Kind::Ours, &[load]));
        let _link = master.feed(&replica, Some(OTHER_ENGINE), &[]);
        assert!(stopped(&replica).contains("name=lib"));
        let _link = master.feed(&replica, Some(LIBRARY), &["SET s new"]);
        wait_eq("a library for Valkey runs", 30, "new", || replica.run("FCALL f 0"));
    }
    let saved_by_vitrine = start_on("dump.rdb", &snapshot("7.0.15", Some(OTHER_ENGINE)), &[]);
    assert!(saved_by_vitrine.run("FUNCTION LIST WITHCODE").contains(OTHER_ENGINE));
}

#[test]
fn errors_from_the_nodes_own_state_are_only_logged() {
    let failing =
        ["LPUSH s a", "INCR s", "RENAME none other", "XGROUP CREATE none g 0", "FUNCTION DELETE none"];
    let lines = [&["SET s text"][..], &failing, &["CLUSTER SETSLOT 1 STABLE", "SET s new"]].concat();
    assert_eq!(start_on("appendonly.aof", &encoded(&lines), &["appendonly yes"]).run("GET s"), "new");
    let replica = Server::start(Kind::Ours, &["rename-command FLUSHALL \"\""]);
    let _link = Master::new().feed(&replica, None, &[&["FLUSHALL"][..], &lines].concat());
    wait_eq("the replica goes on", 30, "new", || replica.run("GET s"));
    assert_eq!(replica.info("unexpected_error_replies"), "7");
}

#[test]
fn a_command_that_a_loss_of_power_tore_does_not_end_the_start() {
    let mut file = encoded(&["SET s old", "SET s new PXAT 9999999999999"]);
    file.last_chunk_mut::<6>().unwrap().fill(0);
    assert_eq!(start_on("appendonly.aof", &file, &["appendonly yes"]).run("GET s"), "old");
}

#[test]
fn a_replica_names_a_version_that_gets_fields_which_expire() {
    for (lines, names_it) in [(&[][..], true), (&["rdb-version-max 10"], false)] {
        let (_link, heard) = Master::new().feed(&Server::start(Kind::Ours, lines), None, &[]);
        assert_eq!(heard.contains("REPLCONF version 9.0.0 PSYNC"), names_it, "{heard}");
    }
}

#[test]
fn a_replica_does_not_follow_a_master_with_keys_of_modules() {
    for load in ["disabled", "on-empty-db", "swapdb"] {
        let master = Master::new();
        let mut replica =
            Server::start(Kind::Ours, &[&format!("repl-diskless-load {load}"), &master.replicaof()]);
        let _link = master.serve(snapshot_with_module(), &[]);
        let why = stopped(&replica);
        assert!(why.contains("AAAAAAAAA (1 key)") && why.contains("--rdb"), "{load}: {why}");

        // The snapshot may be on its disk now.
        replica.kill();
        replica.restart();
        let (_link, heard) = master.serve(snapshot("7.2.4", None), &["SET s new"]);
        assert!(heard.ends_with("PSYNC ? -1"), "{load}: {heard}");
        wait_eq("it follows a master without such keys", 30, "new", || replica.run("GET s"));
        assert_eq!(replica.info("rdb_last_load_keys_left_out"), "");
    }
}

#[test]
fn a_start_on_keys_of_modules_names_them_or_ends() {
    let server = start_on("dump.rdb", &snapshot_with_module(), &[]);
    assert_eq!(server.run("GET s"), "text");
    assert_eq!(server.info("rdb_last_load_keys_left_out"), "AAAAAAAAA (1 key)");
    let log = refusal("dump.rdb", &snapshot_with_module(), "rdb-version-max 10\n");
    assert!(log.contains("no matching module type 'AAAAAAAAA'"), "{log}");
}

#[test]
fn a_masters_protocol_error_forbids_a_partial_resynchronisation() {
    for (last_bytes, asks) in [("", "PSYNC aaaaaaaa"), ("*1\r\n?\r\n", "PSYNC ? -1")] {
        let (master, replica) = (Master::new(), Server::start(Kind::Ours, &[]));
        let (mut link, _) = master.feed(&replica, None, &["SET a 1"]);
        wait_eq("the replica follows", 30, "1", || replica.run("GET a"));
        link.write_all(last_bytes.as_bytes()).unwrap();
        if last_bytes.is_empty() {
            drop(link);
        }
        let (_link, heard) = master.serve(snapshot("7.2.4", None), &[]);
        assert!(heard.contains(asks), "after {last_bytes:?}: {heard}");
    }
}

#[test]
fn what_only_cluster_mode_forbids_does_not_end_the_start() {
    let file = encoded(&["SET a 1", "MOVE a 1", "COPY a b DB 1", "SWAPDB 0 1", "SELECT 1", "SET c 1"]);
    let server = start_on("appendonly.aof", &file, &["appendonly yes", "cluster-enabled yes"]);
    assert_eq!(server.info("unexpected_error_replies"), "4");
    assert_eq!(server.run("DBSIZE"), "2");
}
