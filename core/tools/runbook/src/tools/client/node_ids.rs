//! Translates the node IDs in a pasted terminal session into those of the simulated cluster.
//!
//! Such a runbook shows the output of `CLUSTER NODES`, and uses IDs from it in later commands. The simulated
//! nodes have other IDs. So each pasted ID is paired with the simulated node that has the same flags and
//! slots, and is replaced from then on.

use crate::tools::parts::Sessions;
use crate::words::short_id;
use vitrine_report::runbook::Topic;

/// The length of a node ID.
const ID_LEN: usize = 40;
/// The maximum number of pasted IDs.
const IDS_MAX: usize = 1000;

/// A line of `CLUSTER NODES`.
struct Entry<'a> {
    id: &'a str,
    flags: &'a str,
    slots: Vec<&'a str>,
}

/// Parses the output of `CLUSTER NODES`.
fn parse_entries(text: &str) -> Vec<Entry<'_>> {
    let is_id = |word: &str| word.len() == ID_LEN && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let entries = text.lines().filter_map(|line| match &line.split_whitespace().collect::<Vec<_>>()[..] {
        [id, _, flags, ..] if is_id(id) && flags.starts_with("myself") => {
            Some(Entry { id, flags: "myself", slots: Vec::new() })
        }
        [id, _, flags, rest @ ..] if is_id(id) => {
            Some(Entry { id, flags, slots: rest.get(5..).unwrap_or_default().to_vec() })
        }
        _ => None,
    });
    entries.take(IDS_MAX).collect()
}

impl Sessions<'_> {
    /// Pairs the IDs that are pasted below the current line with those in its output, by their flags, slots and order.
    pub fn pair_pasted_ids(&mut self, output: &str) {
        let pasted_text = self.rehearsal.pasted_output().to_owned();
        let mut pasted = parse_entries(&pasted_text);
        let mut simulated = if pasted_text.is_empty() { Vec::new() } else { parse_entries(output) };

        // IDs that are already paired, or the same in both outputs, need no new pair.
        let pairs = &mut self.connections.pasted_ids;
        pasted.retain(|entry| !pairs.contains_key(entry.id) && simulated.iter().all(|it| it.id != entry.id));
        simulated.retain(|entry| pairs.values().all(|it| it != entry.id));

        for Entry { id, flags, slots } in pasted {
            if let Some(at) = simulated
                .iter()
                .position(|it| it.flags == flags && it.slots == slots)
                .filter(|_| pairs.len() < IDS_MAX)
            {
                pairs.insert(id.to_owned(), simulated.remove(at).id.to_owned());
            }
        }
    }

    /// Replaces pasted IDs in the arguments of redis-cli, as an operator would.
    pub(in crate::tools) fn replace_pasted_ids(&mut self, args: &mut [String]) {
        for arg in args.iter_mut().filter(|arg| arg.len() >= ID_LEN) {
            for pasted in arg.clone().split(',') {
                let Some(id) = self.connections.pasted_ids.get(pasted).cloned() else { continue };
                let name = self.rehearsal.name_with_id(&id).unwrap_or_else(|| short_id(&id));
                let text =
                    format!("The ID {} is from pasted output. It stands for {name} here.", short_id(pasted));
                self.rehearsal.assume(Topic::Script, text, "To choose another node, write `$id(NAME)`.");
                *arg = arg.replace(pasted, &id);
            }
        }
    }
}
