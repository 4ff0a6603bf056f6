//! Slots that are moved with CLUSTER SETSLOT.
