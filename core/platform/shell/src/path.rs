//! Helpers for Unix paths. They work on text alone, and follow no symbolic links.

/// The folders that the Linux images have, as far as scripts and servers use them.
const SYSTEM_FOLDERS: &str = "/bin /dev/shm /etc /home /mnt /opt /proc/1/fd /proc/self/fd /root /run /sbin /srv /sys /tmp /usr/bin \
                              /usr/local/bin /usr/local/etc /var/cache /var/lib /var/log /var/run /var/tmp";

/// The last part of a path.
pub fn file_name(path: &str) -> &str {
    path.trim_end_matches('/').rsplit('/').next().unwrap_or(path)
}

/// The folder that an absolute path is in.
pub fn parent(path: &str) -> &str {
    path.rsplit_once('/').map(|it| it.0).filter(|folder| !folder.is_empty()).unwrap_or("/")
}

/// Resolves `path` against `folder`: `join("/data", "../etc")` is `/etc`. An absolute path ignores `folder`.
pub fn join(folder: &str, path: &str) -> String {
    let mut parts = Vec::new();
    for part in folder.split('/').filter(|_| !path.starts_with('/')).chain(path.split('/')) {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    format!("/{}", parts.join("/"))
}

/// Returns the part of `path` after `folder`, or `None` if it is outside that folder. For example,
/// `inside("/data/a", "/data")` is `Some("/a")`. For the folder itself, the result is empty.
pub fn inside<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    path.strip_prefix(folder.trim_end_matches('/')).filter(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns true if `path` is `folder` itself or lies below it.
pub fn is_within(path: &str, folder: &str) -> bool {
    inside(path, folder).is_some()
}

/// Returns true for a folder that every image has.
pub fn is_system_folder(path: &str) -> bool {
    SYSTEM_FOLDERS.split(' ').any(|folder| is_within(folder, path))
}
