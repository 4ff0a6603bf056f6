//! `sort`, in the order of bytes.

use super::filters::joined;
use super::options::Options;
use super::pattern::lines;
use std::cmp::Ordering;

/// How many `-k` a command can have.
const KEYS_MAX: usize = 4;

/// What lines are compared by.
struct Key {
    /// The first and the last field, from 1; `None` for the whole line.
    fields: Option<(usize, usize)>,
    is_numeric: bool,
    is_reversed: bool,
}

impl Key {
    /// `2`, `2,3` or `2,2nr`. One without letters takes those of the command.
    fn read(text: &str, whole: &Key) -> Option<Key> {
        let numbers = text.replace(['n', 'r'], "");
        let (first, last) = match numbers.split_once(',') {
            Some((first, last)) => (first, last.parse().ok()?),
            None => (&numbers[..], usize::MAX),
        };
        let fields = Some((first.parse().ok().filter(|&first| first > 0)?, last));
        Some(match numbers == text {
            true => Key { fields, ..*whole },
            false => Key { fields, is_numeric: text.contains('n'), is_reversed: text.contains('r') },
        })
    }

    /// Its value in a line: a number, or else a text.
    fn value(&self, line: &str, separator: Option<&str>) -> (f64, String) {
        let text = self.fields.map_or_else(
            || line.to_owned(),
            |(first, last)| {
                let all: Vec<&str> = separator
                    .map_or_else(|| line.split_whitespace().collect(), |sign| line.split(sign).collect());
                all.get(first - 1..last.min(all.len())).unwrap_or_default().join(separator.unwrap_or(" "))
            },
        );
        if !self.is_numeric {
            return (0.0, text);
        }
        let text = text.trim_start();
        let digits = |from: usize| from + text[from..].bytes().take_while(u8::is_ascii_digit).count();
        let end = digits(usize::from(text.starts_with('-')));
        let end = if text[end..].starts_with('.') { digits(end + 1) } else { end };
        (text[..end].parse().unwrap_or(0.0), String::new())
    }
}

/// What sort prints.
pub fn sort(options: &Options<'_>, input: &str) -> Result<String, String> {
    options.only("sort", "n r u k t")?;
    let whole = Key { fields: None, is_numeric: options.has("n"), is_reversed: options.has("r") };
    let keys: Option<Vec<Key>> = options.values("k").map(|text| Key::read(text, &whole)).collect();
    let mut keys = keys.filter(|keys| keys.len() <= KEYS_MAX).ok_or_else(|| {
        format!("`sort` takes up to {KEYS_MAX} keys here. Write them as `-k2` or `-k2,2nr`.")
    })?;
    keys.extend(keys.is_empty().then_some(Key { ..whole }));
    // Lines with the same keys are sorted as texts, unless only the first of them stays.
    keys.extend((!options.has("u")).then_some(Key { is_numeric: false, ..whole }));
    let values = |line| keys.iter().map(|key| key.value(line, options.value("t"))).collect::<Vec<_>>();
    let mut all: Vec<_> = lines(input).map(|line| (values(line), line)).collect();
    all.sort_by(|(a, _), (b, _)| {
        keys.iter().zip(a.iter().zip(b)).fold(Ordering::Equal, |order, (key, (a, b))| {
            let (a, b) = if key.is_reversed { (b, a) } else { (a, b) };
            order.then_with(|| a.partial_cmp(b).unwrap_or(Ordering::Equal))
        })
    });
    all.dedup_by(|a, b| options.has("u") && a.0 == b.0);
    Ok(joined(all.iter().map(|(_, line)| line)))
}
