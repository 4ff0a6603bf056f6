//! The servers' processes, and systemd.
