//! `window.vitrine`: the page's JavaScript API, for teachers in the browser's console and for the
//! end-to-end tests (docs/SCRIPTING.md).
//!
//! Each method of [`Vitrine`] sends one request to the worker, and returns a Promise that rejects with an
//! `Error` on failure. For example, `await vitrine.command("A1", "PING")` resolves with `"PONG"`. Times are
//! virtual microseconds. A command's Promise resolves when the node has replied *and* the browser has
//! stored every byte that the reply promises.
//!
//! Calls go to the lesson that the URL names, or on a return visit to the stored cluster. The page's own
//! pauses do not block a script, so `command()` proceeds during a lesson's question.
//!
//! A *shared run* is a recording opened from a link. While its preview is shown, calls see the start of the
//! run. After a second, `command()`, `kubectl()` and `ready()` start one that waits to be played, and the
//! first two resume one that has ended. `ready()` rejects if it ends in a failed state.

use crate::browser;
use crate::panels::audit::script as audit;
use crate::panels::ledger::words::{Script, row};
use crate::panels::share::real_servers::now_us;
use crate::panels::stage::picture;
use crate::state::act::{Done, Make};
use js_sys::{Array, Object, Promise, Reflect, Uint8Array};
use serde::Serialize;
use std::rc::Rc;
use vitrine_core::sim::language::Format;
use vitrine_protocol::audit::AuditRequest;
use vitrine_protocol::model::Node;
use vitrine_protocol::questions::Question;
use vitrine_protocol::questions::answer_of;
use vitrine_protocol::questions::disk::SavedFile;
use vitrine_protocol::questions::ledger::{Class, Ledger, Writes};
use vitrine_protocol::questions::share::{RealServers, TraceLines};
use vitrine_protocol::shared::seeds::seed_text;
use vitrine_protocol::shared::words;
use vitrine_protocol::{Answer, Reply, State, ToEngine, ToHost, ToWorker};
use wasm_bindgen::prelude::*;

/// The `window.vitrine` object.
#[wasm_bindgen]
pub struct Vitrine {
    send: Rc<dyn Fn(Make, Done)>,
}

/// Installs `window.vitrine`. `ask` sends a request to the worker.
pub fn install(ask: impl Fn(Make, Done) + 'static) {
    let vitrine = Vitrine { send: Rc::new(ask) };
    let _ = Reflect::set(&browser::window(), &"vitrine".into(), &vitrine.into());
}

fn error(text: &str) -> JsValue {
    js_sys::Error::new(text).into()
}

fn to_js(value: &impl Serialize) -> Result<JsValue, JsValue> {
    value.serialize(&serde_wasm_bindgen::Serializer::json_compatible()).map_err(|e| error(&e.to_string()))
}

/// Converts a reply to a JavaScript value. Invalid UTF-8 becomes a `Uint8Array`, a map becomes an array of
/// pairs, and a nested error becomes an `Error` object.
fn reply_to_js(reply: Reply) -> JsValue {
    match reply {
        Reply::Null => JsValue::NULL,
        Reply::Status(s) => s.into(),
        Reply::Error(s) => error(&s),
        // A JavaScript number is exact only up to 2^53.
        Reply::Integer(n) if n.unsigned_abs() <= 1 << 53 => (n as f64).into(),
        Reply::Integer(n) => n.to_string().into(),
        Reply::Double(d) => d.into(),
        Reply::Bool(b) => b.into(),
        Reply::Bytes(b) => match String::from_utf8(b.into_vec()) {
            Ok(s) => s.into(),
            Err(e) => Uint8Array::from(e.as_bytes()).into(),
        },
        Reply::List(items) => items.into_iter().map(reply_to_js).collect::<Array>().into(),
        Reply::Map(pairs) => pairs
            .into_iter()
            .map(|(k, v)| Array::of2(&reply_to_js(k), &reply_to_js(v)))
            .collect::<Array>()
            .into(),
    }
}

/// Converts a node for scripts, which identify its master by name instead of by index.
fn node_to_js(node: &Node, all: &[Node]) -> Result<JsValue, JsValue> {
    let object = to_js(node)?;
    let master = node.replica_of.and_then(|m| all.get(usize::from(m)));
    let master = master.map_or(JsValue::NULL, |m| m.name.as_str().into());
    Reflect::set(&object, &"replicaOf".into(), &master)?;
    Reflect::set(&object, &"role".into(), &node.role().into())?;
    // This field is only for drawing, and not part of the API.
    Reflect::delete_property(object.unchecked_ref::<js_sys::Object>(), &"machine".into())?;
    Ok(object)
}

impl Vitrine {
    /// Sends the request that `make` builds from a request ID. The Promise resolves with the worker's answer,
    /// converted by `then`.
    fn promise<M: Into<ToWorker>>(
        &self,
        make: impl FnOnce(u32) -> M + 'static,
        then: impl FnOnce(Answer) -> Result<JsValue, JsValue> + 'static,
    ) -> Promise {
        let send = self.send.clone();
        // `Promise::new` takes an `FnMut`, although it calls it only once.
        let mut parts = Some((make, then));
        Promise::new(&mut |resolve, reject| {
            let Some((make, then)) = parts.take() else { return };
            let done: Done = Box::new(move |answer| {
                let _ = match answer.map_err(|why| error(&why)).and_then(then) {
                    Ok(value) => resolve.call1(&JsValue::NULL, &value),
                    Err(why) => reject.call1(&JsValue::NULL, &why),
                };
            });
            send(Box::new(move |id| make(id).into()), done);
        })
    }

    /// Sends a request whose Promise resolves without a value.
    fn done<M: Into<ToWorker>>(&self, make: impl FnOnce(u32) -> M + 'static) -> Promise {
        self.promise(make, |_| Ok(JsValue::UNDEFINED))
    }

    /// Sends one of the queries that panels use.
    fn ask<Q: Question>(
        &self,
        question: Q,
        then: impl FnOnce(Q::Answer) -> Result<JsValue, JsValue> + 'static,
    ) -> Promise {
        let question = question.into();
        self.promise(
            move |id| ToEngine::Ask { id, question },
            |answer| then(answer_of::<Q::Answer>(answer).map_err(|why| error(&why.to_string()))?),
        )
    }

    /// Fetches the simulation's state, and resolves with what `then` extracts from it.
    fn state_then(&self, then: impl FnOnce(State) -> Result<JsValue, JsValue> + 'static) -> Promise {
        self.promise(
            |id| ToEngine::State { id },
            |answer| match answer {
                Answer::State(state) => then(*state),
                _ => Err(error("Unexpected reply from the engine.")),
            },
        )
    }
}

#[wasm_bindgen]
impl Vitrine {
    /// All nodes: `[{ name, id, addr, process, role, master, replicaOf, keys, offset, epochConfig, … }]`; `role` is `"master"`
    /// or `"replica"` in the node's own view, `replicaOf` a name or null.
    pub fn nodes(&self) -> Promise {
        self.state_then(|state| {
            let all = &state.cluster.nodes;
            Ok(all.iter().map(|n| node_to_js(n, all)).collect::<Result<Array, JsValue>>()?.into())
        })
    }

    /// One node by name, such as `"A1"`.
    pub fn node(&self, name: String) -> Promise {
        self.state_then(move |state| {
            let all = &state.cluster.nodes;
            let node = all.iter().find(|n| n.name == name);
            node_to_js(node.ok_or_else(|| error(&format!("There is no node {name}.")))?, all)
        })
    }

    /// The cluster as a whole: `{ ok, slotsOk, slotsAssigned, epoch, claims, beliefs, groups, cuts, faults, nodes }`.
    pub fn cluster(&self) -> Promise {
        self.state_then(|state| to_js(&state.cluster))
    }

    /// Runs a command on a node (`"A1"`) or cluster-wide (`"cluster"`, which follows MOVED and ASK). The
    /// command is a line (`"SET a b"`, split as redis-cli does) or an array of words. An error reply
    /// rejects.
    pub fn command(&self, node: String, command: JsValue) -> Promise {
        let args: Result<Vec<Vec<u8>>, JsValue> = if let Some(line) = command.as_string() {
            words::split_args(&line).map_err(|why| error(&why.to_string()))
        } else if let Some(list) = command.dyn_ref::<Array>() {
            list.iter()
                .map(|word| match word.dyn_ref::<Uint8Array>() {
                    Some(bytes) => Ok(bytes.to_vec()),
                    None => word
                        .as_string()
                        .or_else(|| word.as_f64().map(|number| number.to_string()))
                        .map(String::into_bytes)
                        .ok_or_else(|| error("Each argument must be a string, a number or a Uint8Array.")),
                })
                .collect()
        } else {
            Err(error("A command is a string or an array of words."))
        };
        let args = match args {
            Ok(args) if !args.is_empty() => {
                args.into_iter().map(serde_bytes::ByteBuf::from).collect::<Vec<_>>()
            }
            Ok(_) => return Promise::reject(&error("The command is empty.")),
            Err(why) => return Promise::reject(&why),
        };

        let node = (node != "cluster").then_some(node);
        self.promise(
            move |id| ToEngine::Command { id, node, args },
            |answer| match answer {
                Answer::Reply(Reply::Error(text)) => Err(error(&text)),
                Answer::Reply(reply) => Ok(reply_to_js(reply)),
                _ => Err(error("Unexpected reply from the engine.")),
            },
        )
    }

    /// Resumes the simulation. With `{ untilUs }` or `{ forUs }`, fast-forwards that far and pauses.
    pub fn run(&self, how: JsValue) -> Promise {
        let number = |name: &str| Reflect::get(&how, &name.into()).ok().and_then(|v| v.as_f64());
        if !how.is_object() {
            return self.done(|id| ToEngine::SetPlaying { id, playing: true });
        }
        match (number("untilUs"), number("forUs")) {
            (Some(until), _) => self.done(move |id| ToEngine::RunUntil {
                id,
                until_us: until.max(0.0) as u64,
                relative: false,
            }),
            (_, Some(span)) => {
                self.done(move |id| ToEngine::RunUntil { id, until_us: span.max(0.0) as u64, relative: true })
            }
            _ => Promise::reject(&error("run: pass { untilUs }, { forUs } or no argument.")),
        }
    }

    /// Pauses the simulation.
    pub fn pause(&self) -> Promise {
        self.done(|id| ToEngine::SetPlaying { id, playing: false })
    }

    /// Processes one event, then pauses.
    pub fn step(&self) -> Promise {
        self.done(|id| ToEngine::StepOne { id })
    }

    /// Sets the speed, 0.001 to 1000 virtual seconds per second.
    pub fn speed(&self, times: f64) -> Promise {
        self.done(move |id| ToEngine::SetSpeed { id, times })
    }

    /// `{ nowUs, playing, speed, seed, steps }`.
    pub fn time(&self) -> Promise {
        self.state_then(|state| {
            let out = Object::new();
            let pairs: [(&str, JsValue); 5] = [
                ("nowUs", (state.now_us as f64).into()),
                ("playing", state.playing.into()),
                ("speed", state.speed.into()),
                ("seed", state.seed.into()),
                ("steps", (state.steps as f64).into()),
            ];
            for (name, value) in pairs {
                Reflect::set(&out, &name.into(), &value)?;
            }
            Ok(out.into())
        })
    }

    /// The running hash of everything that happened in this simulation, in 16 hexadecimal digits.
    #[wasm_bindgen(js_name = traceHash)]
    pub fn trace_hash(&self) -> Promise {
        self.promise(|id| ToEngine::TraceHash { id }, hash)
    }

    /// Resolves with the virtual instant once the cluster is ready: `cluster_state:ok` on every node that is up, all
    /// 16384 slots served.
    pub fn ready(&self) -> Promise {
        self.promise(
            |id| ToEngine::Ready { id },
            |answer| match answer {
                Answer::Time(at) => Ok((at as f64).into()),
                _ => Err(error("Unexpected reply from the engine.")),
            },
        )
    }

    /// Forms a new cluster in place of this one: with `{ seed: "0x5eed2f81" }` (or a number), or with a
    /// random seed.
    pub fn reset(&self, how: JsValue) -> Promise {
        let seed = Reflect::get(&how, &"seed".into()).unwrap_or_default();
        let seed = match (seed.as_string(), seed.as_f64()) {
            (Some(text), _) => Some(text),
            (None, Some(number)) if number >= 0.0 && number.fract() == 0.0 => Some(seed_text(number as u64)),
            _ if seed.is_null() || seed.is_undefined() => None,
            _ => {
                return Promise::reject(&error(
                    "reset: the seed must be an integer or a string such as \"0x5eed2f81\".",
                ));
            }
        };
        self.done(|id| ToHost::Reset { id, seed })
    }

    /// Runs a scenario (text or link) in a separate simulation. Resolves with its trace hash, which is the
    /// same on every platform, or rejects with the first step that failed.
    #[wasm_bindgen(js_name = runScenario)]
    pub fn run_scenario(&self, scenario: String) -> Promise {
        self.promise(move |id| ToEngine::Scenario { id, text: scenario }, hash)
    }

    /// Checks a runbook on a copy of the cluster (docs/RUNBOOK.md): `{ ok, verdict, findings, lines, scenario, … }`. `how` has the
    /// pace and the runbook's inputs.
    #[wasm_bindgen(js_name = checkRunbook)]
    pub fn check_runbook(&self, text: JsValue, how: JsValue) -> Promise {
        let (text, inputs) = match (text.as_string(), crate::panels::runbook::options::inputs_of(&how)) {
            (Some(text), Ok(inputs)) => (text, Box::new(inputs)),
            (None, _) => return Promise::reject(&error("checkRunbook: the runbook must be a string.")),
            (_, Err(why)) => return Promise::reject(&error(&why)),
        };
        self.promise(
            move |id| ToEngine::CheckRunbook { id, text, inputs },
            |answer| match answer {
                Answer::Runbook(report) => to_js(&report),
                _ => Err(error("Unexpected reply from the engine.")),
            },
        )
    }

    /// Tries every failure on copies of the cluster (docs/AUDIT.md): `{ ok, verdict, headline, cells, findings, … }`. `how` may have
    /// `{ seeds, pairs, fixes, purpose, maxOutageUs, maxLost }`.
    pub fn audit(&self, how: JsValue) -> Promise {
        match audit::options_of(&how) {
            Ok(options) => self.promise(
                move |id| ToEngine::Audit(AuditRequest::Start { id, options, number: None, link: None }),
                |answer| audit::report_of(answer).map_err(|why| error(&why.to_string())),
            ),
            Err(why) => Promise::reject(&error(&why)),
        }
    }

    /// Runs a scenario command (docs/SCENARIO.md), as typed after `:` in the terminal: `"crash A1 keeping
    /// torn"`. Resolves with its output, or rejects with its error.
    pub fn line(&self, text: String) -> Promise {
        self.promise(move |id| ToEngine::Line { id, line: text }, text_to_js)
    }

    /// Runs kubectl in the first terminal: `"delete pod redis-0"`. Resolves with its output once it exits, and rejects with its
    /// error output if it fails.
    pub fn kubectl(&self, command: String) -> Promise {
        let line = format!("kubectl {}", command.trim_start().trim_start_matches("kubectl "));
        self.promise(move |id| ToEngine::Edit { id, line }, text_to_js)
    }

    /// Returns a scenario that reproduces the run so far. `scenario(true)` returns a link instead, and
    /// `scenario(false, true)` replaces the data and passwords with generated ones.
    pub fn scenario(&self, link: Option<bool>, generated: Option<bool>) -> Promise {
        let link = link.unwrap_or(false);
        let generated = generated.unwrap_or(false);
        // Released programs look for the first line of format 1.
        self.promise(move |id| ToEngine::Share { id, link, generated, format: Format::One }, text_to_js)
    }

    /// Replaces the simulation with a scenario (text or link), which stays paused until `run()`.
    pub fn open(&self, scenario: String) -> Promise {
        self.done(move |id| ToHost::Open { id, text: scenario, wait: true })
    }

    /// Counts the acknowledged writes: `{ safe, atRisk, lost, pending, cause, … }`. `ledger("lost")` (or
    /// `"at-risk"`, `"safe"`) lists the newest of that class as rows: client, command, key, time, node,
    /// location, cause.
    pub fn ledger(&self, class: Option<String>) -> Promise {
        match class.map(|name| Class::named(&name)) {
            None => self.ask(Ledger, |counts| to_js(&Script::from(counts))),
            Some(Ok(class)) => {
                self.ask(Writes(class), |writes| to_js(&writes.iter().map(row).collect::<Vec<_>>()))
            }
            Some(Err(why)) => Promise::reject(&error(&why.to_string())),
        }
    }

    /// The cluster as files of real servers, in one archive: `{ zip, versions, remarks }`. `how` may have `{ address, firstPort, password }`.
    #[wasm_bindgen(js_name = realServers)]
    pub fn real_servers(&self, how: JsValue) -> Promise {
        let option = |name: &str, default: &str| {
            let value = Reflect::get(&how, &name.into()).unwrap_or_default();
            value.as_string().or(value.as_f64().map(|n| n.to_string())).unwrap_or_else(|| default.to_owned())
        };
        let question = RealServers {
            address: option("address", "127.0.0.1"),
            first_port: option("firstPort", "7001"),
            password: option("password", ""),
            wall_us: now_us(),
        };
        self.ask(question, |archive| {
            let out = Object::new();
            Reflect::set(&out, &"zip".into(), &Uint8Array::from(&archive.zip[..]))?;
            Reflect::set(&out, &"versions".into(), &archive.versions.into())?;
            Reflect::set(&out, &"remarks".into(), &to_js(&archive.remarks)?)?;
            Ok(out.into())
        })
    }

    /// A file of a node as a `Uint8Array`: `file("A1", "dump-1.rdb")`.
    pub fn file(&self, node: String, path: String) -> Promise {
        self.ask(SavedFile { node, path }, |bytes| Ok(Uint8Array::from(&bytes[..]).into()))
    }

    /// What happened in the last virtual seconds (60 if none are given), as JSON Lines.
    pub fn trace(&self, seconds: Option<f64>) -> Promise {
        let last_us = (seconds.unwrap_or(60.0).max(0.0) * 1e6) as u64;
        self.ask(TraceLines { last_us }, |lines| Ok(lines.into()))
    }

    /// The run so far as the text of a lesson.
    pub fn lesson(&self) -> Promise {
        self.promise(|id| ToEngine::WriteLesson { id, generated: false }, text_to_js)
    }

    /// The diagram as the text of an SVG file.
    pub fn picture(&self) -> Promise {
        match picture::svg() {
            Ok(svg) => Promise::resolve::<JsValue>(&svg.into()),
            Err(why) => Promise::reject(&error(&why)),
        }
    }

    /// Makes the engine panic, to test the page's recovery. Never resolves; the page offers a restart.
    #[wasm_bindgen(js_name = panicEngine)]
    pub fn panic_engine(&self) -> Promise {
        self.done(|_| ToHost::Panic)
    }
}

fn text_to_js(answer: Answer) -> Result<JsValue, JsValue> {
    match answer {
        Answer::Text(text) => Ok(text.into()),
        _ => Err(error("Unexpected reply from the engine.")),
    }
}

fn hash(answer: Answer) -> Result<JsValue, JsValue> {
    match answer {
        Answer::Hash(hash) => Ok(hash.into()),
        _ => Err(error("Unexpected reply from the engine.")),
    }
}
