//! What loads on demand. To add code, name its crate, module, type or function here, or list a new part.
//!
//! New panels, answers, commands and everything in vitrine-files are on demand already. An exception is code that a first visit runs before the
//! cluster serves; tests/browser/tests/end_to_end/download.rs fails if one is missing. A call between two files is slower than one inside a file,
//! so the simulator's hot path stays in the main file.

use crate::plan::Part;

/// The name of each program, and its parts. The first part that matches a function gets it, and the last part is downloaded first.
pub const PROGRAMS: [(&str, &[Part]); 2] = [("vitrine-engine", ENGINE), ("vitrine-page", PAGE)];

const ENGINE: &[Part] = &[
    Part {
        name: "audit",
        paths: &[
            "vitrine_audit::",
            "vitrine_cli::",
            "vitrine_engine::cli::",
            "vitrine_session::engine::lesson_check::",
        ],
        except: &[],
    },
    Part {
        name: "runbook",
        paths: &["vitrine_files::runbook::", "vitrine_files::shell::", "regex_lite::"],
        except: &[],
    },
    Part {
        name: "files",
        paths: &[
            "vitrine_files::",
            "vitrine_session::files::",
            "vitrine_core::sim::handover::",
            "serde_saphyr::",
            "granit_parser::",
            "annotate_snippets::",
            "zip::",
        ],
        except: &[
            "vitrine_files::incoming::device::",
            "vitrine_files::login::",
            "vitrine_files::numbers::",
            "vitrine_files::secrets::",
        ],
    },
    Part {
        name: "lua",
        paths: &[
            "vitrine_node::lua::",
            "vitrine_node::node::Node::load_library",
            "vitrine_node::script::",
            "vitrine_node::command::scripting::",
        ],
        except: &["vitrine_node::script::Scripts"],
    },
    Part {
        name: "sentinel",
        paths: &[
            "vitrine_node::config::table::Config::parse_sentinel_with",
            "vitrine_node::sentinel::",
            "vitrine_core::sim::check::sentinels::",
            "vitrine_core::sim::program::sentinel::",
            "vitrine_core::sim::setup::Setup::add_sentinels",
        ],
        except: &[],
    },
    Part {
        name: "commands",
        paths: &[
            "vitrine_node::command::",
            "vitrine_node::config::rewrite::",
            "vitrine_node::node::tracking::",
            "vitrine_node::persist::rdb::commands::",
            "vitrine_node::store::hash::",
            "vitrine_node::store::longdouble::",
            "vitrine_node::store::stream::",
            "vitrine_node::store::zset::",
        ],
        except: &[
            "vitrine_node::command::cluster::",
            "vitrine_node::command::connection::",
            "vitrine_node::command::info::",
            "vitrine_node::command::info_newer::",
            "vitrine_node::command::replication::",
            "vitrine_node::command::string::",
        ],
    },
    Part {
        name: "tools",
        paths: &[
            "vitrine_session::answers::",
            "vitrine_protocol::questions::",
            "vitrine_session::complete::",
            "vitrine_session::engine::Engine::write_lesson",
            "vitrine_session::engine::lesson::trial::",
            "vitrine_session::engine::write_lesson::",
            "vitrine_session::storage::backup::",
            "vitrine_core::sim::calls::",
            "vitrine_core::sim::cluster_cli::",
            "vitrine_core::sim::ledger::Ledger::fold",
            "vitrine_core::sim::ledger::moves::",
            "vitrine_core::sim::scenario::complete::",
            "vitrine_core::sim::scenario::console::",
            "vitrine_core::sim::slot_move::",
            "vitrine_core::sim::terminal::",
            "vitrine_core::sim::testbed::",
            "vitrine_core::sim::timeline::compare::",
            "vitrine_core::sim::world::World::unshared",
            "vitrine_core::sim::world::World::zone_losses",
            "vitrine_engine::testbed::",
            "serde_json::",
        ],
        except: &[
            "vitrine_core::sim::ledger::moves::Moves::route",
            "vitrine_core::sim::ledger::moves::Moves::with_former_names",
            "vitrine_core::sim::ledger::moves::Route::",
            "vitrine_core::sim::testbed::command::redirection",
            "vitrine_protocol::questions::AnyQuestion",
            "vitrine_protocol::questions::calls::Callers",
            "vitrine_protocol::questions::ledger::Ledger",
            "vitrine_protocol::questions::slots::",
            "vitrine_protocol::questions::stage::Around",
            "vitrine_session::answers::answer",
            "vitrine_session::answers::encoded::<vitrine_protocol::questions::calls::Callers",
            "vitrine_session::answers::encoded::<vitrine_protocol::questions::ledger::Ledger",
            "vitrine_session::answers::encoded::<vitrine_protocol::questions::slots::",
            "vitrine_session::answers::encoded::<vitrine_protocol::questions::stage::Around",
            "vitrine_session::answers::slots::",
            "vitrine_session::answers::stage::key_places::",
        ],
    },
];

const PAGE: &[Part] = &[
    Part {
        name: "scenes",
        paths: &[
            "vitrine_web::panels::lesson::editor::",
            "vitrine_web::panels::lesson::list::Lessons",
            "vitrine_web::panels::lesson::offer::",
            "vitrine_web::panels::lesson::rehearsal::",
            "vitrine_web::panels::stage::heat::",
            "vitrine_web::panels::stage::heat_marks::",
            "vitrine_web::panels::stage::heat_scale::",
            "vitrine_web::panels::stage::picture::",
            "vitrine_web::panels::stage::replicas::",
            "vitrine_web::panels::stage::scene::use_drawn::inner_fn",
            "vitrine_web::panels::stage::sentinel::",
            "vitrine_web::panels::stage::server::",
            "vitrine_web::panels::stage::zones::",
            "vitrine_node::acl::",
            "vitrine_node::config::",
            "vitrine_core::sim::setup::Setup::add_sentinels",
            "miniz_oxide::",
        ],
        except: &[
            "vitrine_web::panels::stage::server::buttons::",
            "vitrine_web::panels::stage::zones::words::",
        ],
    },
    Part {
        name: "panels",
        paths: &["vitrine_web::panels::", "vitrine_files::runbook::", "vitrine_audit::"],
        except: &[
            "vitrine_web::panels::calls::view::",
            "vitrine_web::panels::compare::view::ChosenRuns",
            "vitrine_web::panels::drafts::",
            "vitrine_web::panels::faults::active::",
            "vitrine_web::panels::faults::menu::by_",
            "vitrine_web::panels::files::view::FileDrop",
            "vitrine_web::panels::free_play::guide::",
            "vitrine_web::panels::ledger::view::",
            "vitrine_web::panels::lesson::",
            "vitrine_web::panels::overview::",
            "vitrine_web::panels::share::save::Saveable",
            "vitrine_web::panels::slots::",
            "vitrine_web::panels::stage::",
            "vitrine_web::panels::tape::",
            "vitrine_web::panels::terminal::",
        ],
    },
];
