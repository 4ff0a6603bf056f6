//! Simulates `docker` and `docker compose` (<https://docs.docker.com/reference/cli/docker/>).
//!
//! A host parses a [`CommandLine`], handles the verbs that only it has, and passes any other to [`run`]. It
//! supplies a [`Daemon`], which finds containers, changes them and reports errors. A container that runs a server is
//! a node of the simulation.
//!
//! Options are listed in strings: `"t time"` means `-t` or `--time`.

mod command_line;
mod daemon;
mod definition;
mod description;
mod error;
mod exec;
mod image;
mod lifecycle;
mod queries;
mod template;
mod volumes;

pub use command_line::{CommandLine, Frontend};
pub use daemon::{Containers, Daemon};
pub use definition::{Definition, EPHEMERAL_PORT, Port, check_name};
pub use description::{BRIDGE, Description, Details, Status, id_of, short_id_of};
pub use error::{DockerError, Failure, Outcome};
pub use exec::Attachment;
pub use image::{EntryPoint, ImageError, Surroundings};
pub use lifecycle::grace_of;
pub use queries::format_objects;
pub use template::Rendered;
pub use volumes::{VOLUMES, container_operand, host_path, source_path, volume_path};

use vitrine_shell::{Run, boxed};

/// Runs a command line, and returns its exit status.
pub async fn run(daemon: &mut impl Daemon, line: &CommandLine) -> Run {
    match dispatch(daemon, line).await {
        Ok(status) => Ok(status),
        Err(failure) => failure.report(daemon),
    }
}

async fn dispatch(daemon: &mut impl Daemon, line: &CommandLine) -> Outcome {
    let options = line.checked_options()?;
    let frontend = line.frontend;
    match line.verb.as_str() {
        "create" => {
            let definition = Definition::parse(daemon, &options)?;
            daemon.create(&definition)
        }
        "run" => {
            let definition = Definition::parse(daemon, &options)?;
            let attachment = Attachment::parse(daemon, frontend, &options)?;
            boxed(|| daemon.run(&definition, &attachment)).await
        }
        "exec" => {
            let container = exec::target(daemon, &options)?;
            let attachment = Attachment::parse(daemon, frontend, &options)?;
            Ok(boxed(|| daemon.exec(&container, &attachment, &options.rest[1..])).await?)
        }
        "up" => Ok(boxed(|| daemon.up(&options)).await?),
        "cp" => Ok(daemon.copy(&options.rest)?),
        "ps" => queries::ps(daemon, &options),
        "inspect" => queries::inspect(daemon, &options),
        "logs" => queries::logs(daemon, frontend, &options),
        "port" => queries::port(daemon, &options),
        "volume" => volumes::run(daemon, &options),
        verb => boxed(|| lifecycle::run(daemon, frontend, verb, &options)).await,
    }
}
