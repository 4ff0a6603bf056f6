//! What the shell says about programs that it does not have, and about steps that a tutorial omits.

/// Explains why a new replica is empty at first.
pub const SYNC_DELAY_ADVICE: &str = "By default, a master waits 5 s before a full sync \
    (repl-diskless-sync-delay). Type sleep 7 before you read from a new replica.";

/// Returns why a tutorial's step can be skipped, if it can.
pub fn why_unneeded(program: &str) -> Option<&'static str> {
    match program {
        "apt" | "apt-get" | "add-apt-repository" | "yum" | "dnf" | "apk" | "brew" | "make" | "wget"
        | "gem" => {
            Some("Skipped: nothing is downloaded or built here. Redis is installed: type redis-server")
        }
        "chmod" | "chown" | "su" | "useradd" => Some("Skipped: there are no users or permissions here."),
        _ => None,
    }
}

/// Returns what to do instead of running a program.
pub fn alternative(program: &str) -> String {
    if program.contains('\u{a0}') {
        return "This line has no-break spaces, as text from a web page can. Replace them with normal spaces.".into();
    }

    let advice = match program {
        "redis-benchmark" | "memtier_benchmark" => "To start a load, type :workload bench rate 1000",
        "redis-check-aof" | "od" | "xxd" | "hexdump" | "strings" | "file" => {
            "To see a file decoded, click its node and open the Disk tab."
        }
        "redis-trib.rb" | "create-cluster" => "Type redis-cli --cluster help",
        "git" | "curl" => "Nothing can be downloaded. To write a file, type vim FILE, and paste its lines.",
        "ifconfig" | "ip" => "Type hostname -i",
        "jq" => "Use grep, or the --format of docker inspect.",
        "journalctl" => "Type tail /var/log/redis/redis-server.log",
        "top" | "htop" | "lsof" | "free" => "Type ps for the servers, or INFO memory",
        "df" | "stat" => "Type ls -lR",
        "ssh" | "telnet" | "nc" => "To talk to a server, type redis-cli -h NAME",
        "scp" | "rsync" => "To copy files, type cp -r FROM TO",
        "iptables" | "nft" | "ufw" | "firewall-cmd" => {
            "All ports are open. To block traffic, choose a network fault."
        }
        "python" | "python3" | "ruby" | "node" | "npm" | "pip" => "To run client code, open the Code panel.",
        "locate" | "updatedb" | "whereis" => "To see all files, type ls -R ~",
        "tar" | "gzip" | "gunzip" | "zcat" | "rdiff-backup" => {
            "To back up or restore files, type cp -r FROM TO"
        }
        "crontab" => "To repeat a command, type while sleep 60; do COMMAND; done",
        "watch" => "Type while sleep 1; do COMMAND; done",
        "kubectl" => "Type kubectl at the start of its own line.",
        _ if vitrine_core::command_table::lookup_any(program.as_bytes()).is_some() => {
            "For the Redis command, first type redis-cli"
        }
        _ => {
            "Skip this step, or use redis-server, redis-cli, ls, cat, vim, cp, rm, ps, kill or text tools such as grep."
        }
    };
    format!("{program} is not available here. {advice}")
}

/// Returns the advice for cluster nodes that were never started. `ports` are separated by spaces.
#[inline(always)]
pub fn how_to_start_nodes(ports: &str) -> String {
    format!(
        "To start these nodes on 127.0.0.1, type for p in {ports}; do redis-server --port $p --dir $p \
         --cluster-enabled yes; done"
    )
}
