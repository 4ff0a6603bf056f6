//! What a loss of power leaves of what was not synced, in the language and in words.

use crate::sim::drivers::scenario::args::Args;
use crate::sim::drivers::scenario::grammar::{Kind, Part};
use crate::sim::machines::disk::Unsynced;

pub(super) const KEEPING: Part = Part::Arg(
    "keeping",
    Kind::Choice(&[
        ("lost", "all unsynced data is lost"),
        ("kept", "everything is kept"),
        ("prefix", "a random part of each file is kept, from its start"),
        ("subset", "any page may be kept or lost"),
        ("torn", "any sector may be kept or lost"),
    ]),
);

pub(super) fn keeping(a: &Args) -> Unsynced {
    match a.maybe_text("keeping").as_deref() {
        Some("kept") => Unsynced::Kept,
        Some("prefix") => Unsynced::Prefix,
        Some("subset") => Unsynced::Subset,
        Some("torn") => Unsynced::Torn,
        _ => Unsynced::Lost,
    }
}

pub(super) fn with_keeping(args: Args, unsynced: Unsynced) -> Args {
    match unsynced {
        Unsynced::Lost => args,
        Unsynced::Kept => args.text("keeping", "kept"),
        Unsynced::Prefix => args.text("keeping", "prefix"),
        Unsynced::Subset => args.text("keeping", "subset"),
        Unsynced::Torn => args.text("keeping", "torn"),
    }
}

pub(super) fn unsynced_words(unsynced: Unsynced) -> &'static str {
    match unsynced {
        Unsynced::Lost => "unsynced data is lost",
        Unsynced::Kept => "unsynced data reached the disk",
        Unsynced::Prefix => "the first part of the unsynced data reached the disk",
        Unsynced::Subset => "some pages of the unsynced data reached the disk",
        Unsynced::Torn => "some sectors of the unsynced data reached the disk",
    }
}
