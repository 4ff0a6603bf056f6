//! docs/VERSIONS.md lists the table of behaviors.
