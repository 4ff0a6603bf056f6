//! Which configuration files are of one machine, and what their nodes are called.

use super::super::conf::Conf;
use super::super::keys::folder_of;
use super::super::words;
use std::collections::BTreeSet;

/// The name of each file's node, and that of its machine. A machine is a folder at the top, unless two of its files have the same port.
pub(in super::super) fn of(files: &[&(String, Conf)]) -> Vec<(String, String)> {
    let paths: Vec<&str> = files.iter().map(|(path, _)| path.as_str()).collect();
    let mut common = paths.first().map_or("", |path| folder_of(path));
    while !common.is_empty() && !paths.iter().all(|path| path.starts_with(&format!("{common}/"))) {
        common = folder_of(common);
    }
    let top =
        |at: usize| paths[at][common.len()..].trim_start_matches('/').split_once('/').map_or("", |it| it.0);
    let stem = |at: usize| words::file_name(paths[at]).trim_end_matches(".conf");
    let folder = |at: usize| words::file_name(folder_of(paths[at]));
    let is_sentinel = |at: usize| files[at].1.is_sentinel();
    let ports: Vec<u16> = files.iter().map(|(_, conf)| conf.config().port).collect();
    let all = || 0..files.len();
    let node = |at: usize| {
        let mates: Vec<usize> = all().filter(|&other| top(other) == top(at)).collect();
        let alike = mates.iter().filter(|&&other| is_sentinel(other) == is_sentinel(at)).count();
        let name = match top(at) {
            "" => stem(at).to_owned(),
            top if alike == 1 && is_sentinel(at) && mates.len() > 1 => format!("{top}-sentinel"),
            top if alike == 1 => top.to_owned(),
            _ if all().filter(|&other| stem(other) == stem(at)).count() == 1 => stem(at).to_owned(),
            top if folder(at) != top => folder(at).to_owned(),
            top => format!("{top}-{}", stem(at)),
        };
        let distinct = mates.iter().map(|&mate| ports[mate]).collect::<BTreeSet<_>>().len() == mates.len();
        (name, if distinct { top(at) } else { paths[at] }.to_owned())
    };
    all().map(node).collect()
}
