//! redis-cli, and the command line of redis-server.
