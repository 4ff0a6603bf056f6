//! What CLIENT, ACL, COMMANDLOG and CLUSTER SLOT-STATS do in each version.

use crate::conversation::*;
use vitrine_core::version::Version;

#[test]
fn clients_describe_themselves() {
    for mut talk in each(&[]) {
        talk.has("CLIENT SETINFO LIB-NAME py", "OK", SINCE_7_2);
        talk.has("CLIENT SETINFO lib-ver \"1 2\"", "lib-ver cannot contain spaces", SINCE_7_2);
        talk.has("CLIENT INFO", " lib-name=py lib-ver=", SINCE_7_2);
        talk.has("CLIENT INFO", " tot-cmds=3\n", AFTER_7_2);
        talk.has("CLIENT INFO", " capa= db=0", VALKEY);
        talk.ask("HELLO 2 SETNAME early nonsense");
        talk.has("CLIENT GETNAME", "nil", SINCE_7_2);
    }
}

#[test]
fn no_touch_leaves_the_idle_time_except_for_touch() {
    for mut talk in each(&[]) {
        talk.ask("SET a b");
        talk.ask("CLIENT NO-TOUCH ON");
        talk.world.run_for(3_000_000);
        talk.ask("GET a");
        talk.has("OBJECT IDLETIME a", "3", SINCE_7_2);
        talk.ask("TOUCH a");
        talk.is("OBJECT IDLETIME a", "0");
    }
}

#[test]
fn clients_are_selected_by_filters() {
    for mut talk in each(&[]) {
        talk.ask("CLIENT SETNAME old");
        talk.ask("SELECT 3");
        talk.world.run_for(3_000_000);
        talk.connect("second");
        talk.has("CLIENT LIST DB 3 NOT-FLAGS x IDLE 2", "name=old", VALKEY);
        talk.has("CLIENT LIST NOT-NAME old", "name=old", &[]);
        talk.has("CLIENT KILL NAME old NOT-DB 3", "0", VALKEY);
        talk.has("CLIENT KILL MAXAGE 60", "0", AFTER_7_2);
        talk.has("CLIENT KILL MAXAGE 2", "1", AFTER_7_2);
    }
}

#[test]
fn acl_rules_are_listed_as_written_and_denials_name_the_user() {
    for mut talk in each(&[]) {
        talk.is("ACL SETUSER u on nopass ~a +set +config|get +GET -set -config +acl", "OK");
        talk.has("ACL LIST", "-@all +get -set -config +acl]", SINCE_7_2);
        talk.has("ACL SETUSER other -@array", "OK", REDIS_8);
        talk.is("AUTH u x", "OK");
        talk.has("SET a b", "-NOPERM User u has no permissions to run the 'set' command", SINCE_7_2);
        talk.has("GET b", "-NOPERM No permissions to access a key", SINCE_7_2);
        talk.has("ACL LOG 1", "entry-id 1 timestamp-created", SINCE_7_2);
    }
}

#[test]
fn valkey_limits_users_to_databases() {
    const DENIED: &str = "-NOPERM No permissions to access database";
    Conversation::with(Version::Redis8, &[]).has("ACL SETUSER u db=1", "Syntax error", ALL);
    let mut talk = Conversation::with(Version::Valkey9, &["user u on nopass ~* +@all db=2,1"]);
    talk.has("ACL GETUSER u", "databases db=1,2", ALL);
    talk.is("AUTH u x", "OK");
    for line in ["GET a", "DBSIZE", "SELECT 3", "EVAL \"return 1\" 1 a"] {
        talk.is(line, DENIED);
    }
    talk.is("MULTI", "OK");
    talk.is("SELECT 1", "QUEUED");
    talk.is("SET a b", "QUEUED");
    talk.is("EXEC", "[OK OK]");
    for line in ["MOVE a 0", "COPY a b DB 0", "SWAPDB 1 0", "FLUSHALL"] {
        talk.is(line, DENIED);
    }
    talk.has("EVAL \"redis.call('select', 0)\" 0", "No permissions to access database", ALL);
    talk.is("MOVE a 2", "1");
}

#[test]
fn acl_load_keeps_the_clients_of_users_that_remain() {
    for (mut talk, version) in each(&[]).zip(ALL) {
        let mark = version.mark();
        talk.world = crate::common::plays(&format!(
            "nodes A1\nconf all add \"{mark}\"\nconf all add \"aclfile users.acl\"\nfile A1 users.acl text \"user u on nopass +@all\"\nrun for 100ms"
        ));
        talk.connect("user");
        talk.is("AUTH u x", "OK");
        let user = talk.connect("admin");
        talk.is("ACL LOAD", "OK");
        assert_eq!(talk.world.client_connected(user), AFTER_7_2.contains(version), "{version}");
    }
}

#[test]
fn commandlog_records_large_requests_and_replies() {
    Conversation::with(Version::Redis8, &[]).has("COMMANDLOG LEN slow", "unknown command", ALL);
    let mut talk = Conversation::with(Version::Valkey9, &["commandlog-request-larger-than 100"]);
    talk.ask(&format!("SET a {}", "x".repeat(100)));
    talk.has("COMMANDLOG GET -1 large-request", " 128 [SET a xx", ALL);
    talk.ask("SETRANGE a 1048576 x");
    talk.is("COMMANDLOG LEN large-reply", "0");
    talk.ask("GET a");
    talk.world.run_for(500_000);
    talk.world.take_replies(talk.client);
    talk.has("COMMANDLOG GET 1 large-reply", " 1048589 [GET a]", ALL);
    talk.is("COMMANDLOG RESET large-request", "OK");
    talk.is("COMMANDLOG LEN large-request", "0");
}

#[test]
fn slot_stats_count_keys_and_traffic() {
    for mut talk in each(&["cluster-enabled yes"]) {
        talk.is("CLUSTER ADDSLOTSRANGE 0 16383", "OK");
        talk.world.run_for(2_500_000);
        talk.is("SET b 1", "OK");
        talk.has(
            "CLUSTER SLOT-STATS ORDERBY key-count LIMIT 2",
            "[[3300 [key-count 1]] [0 [key-count 0]]]",
            AFTER_7_2,
        );
        talk.ask("CONFIG SET cluster-slot-stats-enabled yes");
        talk.ask("GET b");
        talk.has(
            "CLUSTER SLOT-STATS SLOTSRANGE 3300 3300",
            "network-bytes-in 20 network-bytes-out 7]",
            AFTER_7_2,
        );
    }
}

#[test]
fn only_a_versions_own_directives_are_redacted() {
    for mut talk in each(&["slowlog-log-slower-than 0"]) {
        talk.ask("CONFIG SET primaryauth secret");
        talk.has("SLOWLOG GET 1", "(redacted)", VALKEY);
    }
}
