//! Recognizes the text that a lesson had in a release, so that homework stays valid when the site is updated.
//!
//! released.txt has a line for each such text: its digest and the lesson's name.
//! `VITRINE_BLESS=1 cargo test -p vitrine-protocol lesson::released` writes it from tests/stored.

use sha2::{Digest, Sha256};

const TEXTS: &str = include_str!("released.txt");
/// How much of a SHA-256 is kept. A student cannot find an easier text that has the same 128 bits.
const DIGEST_BYTES: usize = 16;

/// Returns the digest of a text, which does not depend on its line endings. xtask/src/page/archive.mjs computes it too.
pub fn digest(text: &str) -> String {
    let mut hasher = Sha256::new();
    for line in text.lines() {
        hasher.update(line);
        hasher.update("\n");
    }
    hasher.finalize()[..DIGEST_BYTES].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Returns the path at which the site keeps the text with this digest, even after the lesson has changed. Returns
/// `None` if `digest` is not one.
pub fn archive_path(digest: &str) -> Option<String> {
    let is_digest = digest.len() == 2 * DIGEST_BYTES && digest.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_digest.then(|| format!("lessons/archive/{digest}.md"))
}

/// Returns true if a release had this text as the lesson `name`, or as a translation of it.
pub fn is_released(name: &str, text: &str) -> bool {
    let digest = digest(text);
    let mut names = TEXTS.lines().filter_map(|line| line.strip_prefix(&digest)).map(str::trim);
    // A translation is named like `welcome.de`, but a result may name the original.
    names.any(|released| released == name || released.split('.').next() == Some(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;
    use std::path::Path;

    #[test]
    fn the_list_has_every_released_text() {
        let package = Path::new(env!("CARGO_MANIFEST_DIR"));
        let releases = std::fs::read_dir(package.join("../../../tests/stored")).unwrap();
        let folders = releases.filter_map(|it| std::fs::read_dir(it.unwrap().path().join("lessons")).ok());

        let mut texts = BTreeSet::new();
        for file in folders.flatten().map(|file| file.unwrap().path()) {
            let name = file.file_stem().unwrap().to_str().unwrap().to_owned();
            texts.insert((name, digest(&std::fs::read_to_string(&file).unwrap())));
        }
        let list: String = texts.iter().map(|(name, digest)| format!("{digest} {name}\n")).collect();

        if std::env::var_os("VITRINE_BLESS").is_some() {
            return std::fs::write(package.join("src/lesson/released.txt"), list).unwrap();
        }
        assert_eq!(TEXTS, list, "VITRINE_BLESS=1 regenerates released.txt");
    }

    #[test]
    fn a_text_counts_only_unchanged_and_under_its_own_name() {
        let text = include_str!("../../../../../tests/stored/4e898c8/lessons/failover.md");
        assert!(is_released("failover", text));
        assert!(is_released("failover", &text.replace('\n', "\r\n")));
        assert!(!is_released("failover", &text.replace("crash A2", "kill A2")));
        assert!(!is_released("sentinel", text));
    }

    #[test]
    fn only_a_digest_has_a_path_in_the_archive() {
        assert_eq!(archive_path(&digest("")).unwrap(), "lessons/archive/e3b0c44298fc1c149afbf4c8996fb924.md");
        assert_eq!(["", "../../../../../../../../../../ab"].map(archive_path), [None, None]);
    }

    #[test]
    fn a_translation_counts_under_both_names() {
        let text = include_str!("../../../../../tests/stored/4e898c8/lessons/welcome.de.md");
        assert!(is_released("welcome", text) && is_released("welcome.de", text));
    }
}
