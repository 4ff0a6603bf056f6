//! The parts of a `Shell` that the tools work with, and the state that each borrows.
//!
//! A part lives for one call, as in `shell.disks().remove_data(node)`. It can reach only its own fields and the
//! smaller parts that those make up, and it cannot run a command. Its methods are in the modules of the tools.

use crate::rehearsal::Rehearsal;
use crate::shell::{Scope, Shell, time_left_us};
use crate::workspace::connections::Connections;
use crate::workspace::files::{FileContent, Files};
use crate::workspace::hosts::Place;
use crate::workspace::kernels::Kernels;
use crate::workspace::kubectl::Kubectl;
use crate::workspace::location::FileKey;
use crate::workspace::upgrades::Upgrades;
use vitrine_collections::OrdMap;
use vitrine_report::NodeId;
use vitrine_report::runbook::Pace;
use vitrine_shell::State;

impl Shell {
    pub fn machines(&self) -> Machines<'_> {
        Machines { rehearsal: &self.rehearsal, scope: &self.state.scope }
    }

    pub fn paths(&self) -> Paths<'_> {
        Paths { rehearsal: &self.rehearsal, files: &self.files, scope: &self.state.scope }
    }

    pub fn software(&self) -> Software<'_> {
        Software { rehearsal: &self.rehearsal, upgrades: &self.upgrades, scope: &self.state.scope }
    }

    pub fn project(&self) -> Project<'_> {
        Project {
            rehearsal: &self.rehearsal,
            files: &self.files,
            upgrades: &self.upgrades,
            state: &self.state,
        }
    }

    pub fn kernel(&mut self) -> Kernel<'_> {
        Kernel {
            rehearsal: &mut self.rehearsal,
            kernels: &mut self.kernels,
            created: &mut self.files.created,
            scope: &self.state.scope,
        }
    }

    pub fn installer(&mut self) -> Installer<'_> {
        Installer { rehearsal: &mut self.rehearsal, upgrades: &mut self.upgrades, scope: &self.state.scope }
    }

    pub fn disks(&mut self) -> Disks<'_> {
        Disks {
            rehearsal: &mut self.rehearsal,
            files: &mut self.files,
            kernels: &mut self.kernels,
            scope: &self.state.scope,
        }
    }

    pub fn file_programs(&mut self) -> FilePrograms<'_> {
        FilePrograms {
            rehearsal: &mut self.rehearsal,
            files: &mut self.files,
            kernels: &mut self.kernels,
            state: &mut self.state,
        }
    }

    pub fn servers(&mut self) -> Servers<'_> {
        Servers {
            rehearsal: &mut self.rehearsal,
            files: &mut self.files,
            kernels: &mut self.kernels,
            upgrades: &mut self.upgrades,
            state: &mut self.state,
        }
    }

    pub fn network(&mut self) -> Network<'_> {
        Network {
            rehearsal: &mut self.rehearsal,
            kubectl: &self.kubectl,
            state: &mut self.state,
            pace: self.pace,
            deadline_us: self.deadline_us,
        }
    }

    pub fn sessions(&mut self) -> Sessions<'_> {
        Sessions {
            rehearsal: &mut self.rehearsal,
            connections: &mut self.connections,
            reported_dirs: &mut self.files.reported_dirs,
            state: &mut self.state,
            deadline_us: self.deadline_us,
        }
    }

    pub fn pods(&mut self) -> Pods<'_> {
        Pods {
            rehearsal: &mut self.rehearsal,
            kubectl: &mut self.kubectl,
            files: &self.files,
            state: &mut self.state,
            has_started_server: &mut self.has_started_server,
            pace: self.pace,
            deadline_us: self.deadline_us,
        }
    }
}

/// Finds the machines, containers and nodes that names mean from where the script runs.
pub struct Machines<'a> {
    pub(super) rehearsal: &'a Rehearsal,
    pub(super) scope: &'a Scope,
}

/// Resolves paths to the files of servers and of the script, and reads them.
pub struct Paths<'a> {
    pub(super) rehearsal: &'a Rehearsal,
    pub(super) files: &'a Files,
    pub(super) scope: &'a Scope,
}

impl Paths<'_> {
    pub(super) fn machines(&self) -> Machines<'_> {
        Machines { rehearsal: self.rehearsal, scope: self.scope }
    }
}

/// Looks up the releases and images of the servers and their clients.
pub struct Software<'a> {
    pub(super) rehearsal: &'a Rehearsal,
    pub(super) upgrades: &'a Upgrades,
    pub(super) scope: &'a Scope,
}

impl Software<'_> {
    pub(super) fn machines(&self) -> Machines<'_> {
        Machines { rehearsal: self.rehearsal, scope: self.scope }
    }
}

/// Reads the opened Compose project, with the script's current variables.
pub struct Project<'a> {
    pub(super) rehearsal: &'a Rehearsal,
    pub(super) files: &'a Files,
    pub(super) upgrades: &'a Upgrades,
    pub(super) state: &'a State<Place>,
}

impl Project<'_> {
    pub(super) fn paths(&self) -> Paths<'_> {
        Paths { rehearsal: self.rehearsal, files: self.files, scope: &self.state.scope }
    }
}

/// Changes the kernel settings of the servers' hosts.
pub struct Kernel<'a> {
    pub(super) rehearsal: &'a mut Rehearsal,
    pub(super) kernels: &'a mut Kernels,
    pub(super) created: &'a mut OrdMap<FileKey, FileContent>,
    pub(super) scope: &'a Scope,
}

impl Kernel<'_> {
    pub(super) fn machines(&self) -> Machines<'_> {
        Machines { rehearsal: self.rehearsal, scope: self.scope }
    }
}

/// Installs the releases that the servers start as.
pub struct Installer<'a> {
    pub(super) rehearsal: &'a mut Rehearsal,
    pub(super) upgrades: &'a mut Upgrades,
    pub(super) scope: &'a Scope,
}

impl Installer<'_> {
    pub(super) fn machines(&self) -> Machines<'_> {
        Machines { rehearsal: self.rehearsal, scope: self.scope }
    }

    pub(super) fn software(&self) -> Software<'_> {
        Software { rehearsal: self.rehearsal, upgrades: self.upgrades, scope: self.scope }
    }
}

/// Writes, copies and removes files, and records that in the journal.
pub struct Disks<'a> {
    pub(super) rehearsal: &'a mut Rehearsal,
    pub(super) files: &'a mut Files,
    pub(super) kernels: &'a mut Kernels,
    pub(super) scope: &'a Scope,
}

impl Disks<'_> {
    pub(super) fn machines(&self) -> Machines<'_> {
        Machines { rehearsal: self.rehearsal, scope: self.scope }
    }

    pub(super) fn paths(&self) -> Paths<'_> {
        Paths { rehearsal: self.rehearsal, files: self.files, scope: self.scope }
    }

    pub(super) fn kernel(&mut self) -> Kernel<'_> {
        Kernel {
            rehearsal: self.rehearsal,
            kernels: self.kernels,
            created: &mut self.files.created,
            scope: self.scope,
        }
    }
}

/// Runs the file commands that also use the script's input or output.
pub struct FilePrograms<'a> {
    pub(super) rehearsal: &'a mut Rehearsal,
    pub(super) files: &'a mut Files,
    pub(super) kernels: &'a mut Kernels,
    pub(super) state: &'a mut State<Place>,
}

impl FilePrograms<'_> {
    pub(super) fn machines(&self) -> Machines<'_> {
        Machines { rehearsal: self.rehearsal, scope: &self.state.scope }
    }

    pub(super) fn paths(&self) -> Paths<'_> {
        Paths { rehearsal: self.rehearsal, files: self.files, scope: &self.state.scope }
    }

    pub(super) fn kernel(&mut self) -> Kernel<'_> {
        Kernel {
            rehearsal: self.rehearsal,
            kernels: self.kernels,
            created: &mut self.files.created,
            scope: &self.state.scope,
        }
    }

    pub(super) fn disks(&mut self) -> Disks<'_> {
        Disks {
            rehearsal: self.rehearsal,
            files: self.files,
            kernels: self.kernels,
            scope: &self.state.scope,
        }
    }
}

/// Creates and starts servers. To stop one, the shared programs need the whole shell.
pub struct Servers<'a> {
    pub(super) rehearsal: &'a mut Rehearsal,
    pub(super) files: &'a mut Files,
    pub(super) kernels: &'a mut Kernels,
    pub(super) upgrades: &'a mut Upgrades,
    pub(super) state: &'a mut State<Place>,
}

impl Servers<'_> {
    pub(super) fn machines(&self) -> Machines<'_> {
        Machines { rehearsal: self.rehearsal, scope: &self.state.scope }
    }

    pub(super) fn paths(&self) -> Paths<'_> {
        Paths { rehearsal: self.rehearsal, files: self.files, scope: &self.state.scope }
    }

    pub(super) fn software(&self) -> Software<'_> {
        Software { rehearsal: self.rehearsal, upgrades: self.upgrades, scope: &self.state.scope }
    }

    pub(super) fn project(&self) -> Project<'_> {
        Project { rehearsal: self.rehearsal, files: self.files, upgrades: self.upgrades, state: self.state }
    }

    pub(super) fn kernel(&mut self) -> Kernel<'_> {
        Kernel {
            rehearsal: self.rehearsal,
            kernels: self.kernels,
            created: &mut self.files.created,
            scope: &self.state.scope,
        }
    }

    pub(super) fn installer(&mut self) -> Installer<'_> {
        Installer { rehearsal: self.rehearsal, upgrades: self.upgrades, scope: &self.state.scope }
    }

    pub(super) fn disks(&mut self) -> Disks<'_> {
        Disks {
            rehearsal: self.rehearsal,
            files: self.files,
            kernels: self.kernels,
            scope: &self.state.scope,
        }
    }
}

/// Routes a connection to a node, or reports why it fails.
pub struct Network<'a> {
    pub(super) rehearsal: &'a mut Rehearsal,
    pub(super) kubectl: &'a Kubectl,
    pub(super) state: &'a mut State<Place>,
    pub(super) pace: Pace,
    pub(super) deadline_us: Option<u64>,
}

impl Network<'_> {
    pub(super) fn machines(&self) -> Machines<'_> {
        Machines { rehearsal: self.rehearsal, scope: &self.state.scope }
    }

    pub(super) fn time_left_us(&self) -> u64 {
        time_left_us(self.deadline_us, self.rehearsal)
    }
}

/// Sends commands through the connections of redis-cli, and judges the replies.
pub struct Sessions<'a> {
    pub(super) rehearsal: &'a mut Rehearsal,
    pub(super) connections: &'a mut Connections,
    pub(super) reported_dirs: &'a mut OrdMap<NodeId, String>,
    pub(super) state: &'a mut State<Place>,
    pub(super) deadline_us: Option<u64>,
}

impl Sessions<'_> {
    pub(super) fn time_left_us(&self) -> u64 {
        time_left_us(self.deadline_us, self.rehearsal)
    }
}

/// Runs the parts of kubectl and helm that start no shell.
pub struct Pods<'a> {
    pub(super) rehearsal: &'a mut Rehearsal,
    pub(super) kubectl: &'a mut Kubectl,
    pub(super) files: &'a Files,
    pub(super) state: &'a mut State<Place>,
    pub(super) has_started_server: &'a mut bool,
    pub(super) pace: Pace,
    pub(super) deadline_us: Option<u64>,
}

impl Pods<'_> {
    pub(super) fn paths(&self) -> Paths<'_> {
        Paths { rehearsal: self.rehearsal, files: self.files, scope: &self.state.scope }
    }

    pub(super) fn time_left_us(&self) -> u64 {
        time_left_us(self.deadline_us, self.rehearsal)
    }
}
