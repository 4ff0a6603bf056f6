//! On-call mode, played as the page plays it.

mod class;
mod format;
mod judge;
mod live;
mod moves;
mod pods;
mod site;
mod stored;

use vitrine_experiment::task::finish;
use vitrine_oncall::shift::Shift;
use vitrine_protocol::on_call::Judgment;
use vitrine_protocol::on_call::attempt::{Attempt, RESOLVE};

/// A master whose `maxmemory` was lowered, with a replica. It has 50 keys from a file.
const INCIDENT: &str = r#"# Checkout fails

Orders are rejected.

```incident
vary M R = A1 A2 | A2 A1
limit outage 8s
```

```vitrine
vitrine 1
nodes {{M}} {{R}}
conf all "port 6379\nsave 3600 1\nrepl-diskless-sync-delay 0"
conf {{R}} add "replicaof {{M}} 6379"
file {{M}} dump.rdb keys "50 string"
expect link {{R}} up within 10s
{{M}}> MSET catalog v1 session a
workload shop clients 2 rate 10 keys 100000000 sequential prefix order: reads 0% retries 3
{{M}}> EXPIRE session 9000
run for 10s
```

## Trigger

```vitrine
# A deployment lowers the secret limit
{{M}}> CONFIG SET maxmemory 100kb
{{M}}> CONFIG REWRITE
run for 5s
```

## Clues

```vitrine
{{M}}> INFO memory
expect reply like "maxmemory:*"   # Too low
```

## Hints

> Hint: First.

> Hint: Second.

> Hint: Third, at $addr({{M}}).

## Cause

The secret cause.

## Solution

```vitrine
{{M}}> CONFIG SET maxmemory 0
{{M}}> CONFIG REWRITE
```

## Retest

```vitrine
restart $master({{M}})
run for 5s
```
"#;
/// In this variant, A1 is the master.
const SEED: u64 = 4;
const FIX: [&str; 2] = ["A1> CONFIG SET maxmemory 0", "A1> CONFIG REWRITE"];

fn attempt(text: &str, moves: &[&str]) -> Attempt {
    let moves = moves.iter().map(|line| (*line).to_owned()).collect();
    Attempt { text: text.to_owned(), seed: SEED, moves, ..Attempt::default() }
}

fn played(text: &str, moves: &[&str]) -> Shift {
    finish(Shift::open(attempt(text, moves))).unwrap()
}

fn verdict(text: &str, moves: &[&str]) -> Judgment {
    played(text, &[moves, &[RESOLVE]].concat()).verdict().unwrap().clone()
}

/// Returns the incident with one more rule.
fn with_rule(rule: &str) -> String {
    INCIDENT.replace("limit outage 8s", &format!("limit outage 8s\n{rule}"))
}
