//! The changes that a remedy can make to a Compose service.

/// A change to a Compose service.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Change {
    /// Mounts a named volume at the data folder.
    Volume,
    /// Moves the mount that `compose::misplaced_mount` finds to the data folder.
    MountPath,
    /// Starts the server with `exec`, so that it receives SIGTERM.
    Exec,
}
