//! Parses the release in an image tag, a package name, `INFO` or an RDB file, and picks the version that
//! simulates it.
//!
//! A `Release` is what the user runs, such as Redis 6.2. A `Version` is one of the few that the engine
//! implements, such as Redis 7.0.

use std::fmt;
use vitrine_core::sim::stored;
use vitrine_core::version::Version;
use vitrine_kubernetes::image::Image;

/// A larger first number is a date, a build number, or the 255 of a development build.
const MAJOR_MAX: u32 = 30;

/// A release of Redis or Valkey.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Release {
    /// It is Valkey, not Redis.
    pub is_valkey: bool,
    /// `None` means the newest.
    pub major: Option<u32>,
    /// `None` means the newest of its major version.
    pub minor: Option<u32>,
    /// `None` means the newest of its series. The simulated version does not depend on it.
    patch: Option<u32>,
}

impl Release {
    /// Parses a version such as `7.2.4-alpine`. Text that starts with no number means the newest release.
    pub fn parse(is_valkey: bool, text: &str) -> Option<Release> {
        let text = text.strip_prefix('v').unwrap_or(text);
        let end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
        let mut numbers = text[..end].split('.').map(|number| number.parse::<u32>().ok());
        let major = numbers.next().flatten();
        let minor = numbers.next().flatten();
        (end == 0 || major.is_some_and(|major| major <= MAJOR_MAX)).then_some(Release {
            is_valkey,
            major,
            minor,
            patch: numbers.next().flatten(),
        })
    }

    /// Returns the release in an image such as `bitnami/redis:7.2`. The tags of other images are not server versions.
    pub fn of_image(image: &str) -> Option<Release> {
        let image = image.split('@').next()?.rsplit('/').next()?.to_ascii_lowercase();
        let (name, tag) = image.split_once(':').unwrap_or((&image, ""));
        let (product, variant) = name.split_once('-').unwrap_or((name, ""));
        let release = Release::parse(product == "valkey", tag)?;
        match (product, variant) {
            ("redis" | "valkey", "" | "cluster" | "sentinel" | "bundle") => Some(release),
            // Redis Stack ended with 7.4.
            ("redis", "stack" | "stack-server") => {
                Some(Release { major: release.major.or(Some(7)), ..release })
            }
            _ => None,
        }
    }

    /// Returns the release of an official or Bitnami image. The tag of another publisher's `redis` may mean anything.
    pub(crate) fn of_published(image: Image<'_>) -> Option<Release> {
        Release::parse(image.is_valkey(), image.tag).filter(|_| image.is_published())
    }

    /// Returns the release of a package such as `redis-server=6:8.0.2-1`, `valkey-8.0.1` or `./redis_7.0.15-1_all.deb`.
    pub fn of_package(package: &str) -> Option<Release> {
        let package = crate::path::file_name(package).replace("%3a", ":").replace("x86_64", "");
        let number =
            package.split(['=', '-', '_']).find(|part| part.starts_with(|c: char| c.is_ascii_digit()));
        // Debian's epoch comes before a colon.
        Release::parse(package.contains("valkey"), number.and_then(|it| it.rsplit(':').next()).unwrap_or(""))
    }

    /// Returns the release that a version behaves as.
    pub fn of_version(version: Version) -> Release {
        let newest = Release { is_valkey: is_valkey(version), major: None, minor: None, patch: None };
        Release::parse(newest.is_valkey, version.release()).unwrap_or(newest)
    }

    /// Returns the real release that is recorded in a configuration.
    pub fn recorded_in(conf: &str) -> Option<Release> {
        Release::named(stored::release(conf)?)
    }

    /// Parses a name such as `Redis 7.4`.
    pub fn named(name: &str) -> Option<Release> {
        let (product, number) = name.split_once(' ')?;
        Release::parse(product == "Valkey", number)
    }

    /// Returns `Redis` or `Valkey`.
    pub fn product(self) -> &'static str {
        if self.is_valkey { "Valkey" } else { "Redis" }
    }

    /// Returns its major and minor version. Without a minor version, such as in `redis:7`, it is the last of
    /// that major version. Without any, it is the simulated one.
    pub fn series(self) -> (u32, u32) {
        let simulated = Release::of_version(self.version());
        let major = self.major.or(simulated.major).unwrap_or(0);
        let last = match (self.is_valkey, major) {
            (true, 7) | (false, 3 | 6) => 2,
            (true, 8) => 1,
            (false, 7) => 4,
            _ => simulated.minor.filter(|_| simulated.major == Some(major)).unwrap_or(0),
        };
        (major, self.minor.unwrap_or(last))
    }

    /// Returns its patch version, if it names one.
    pub(crate) fn patch(self) -> Option<u32> {
        self.patch
    }

    /// Returns true for a series that was never released, such as Redis 7.1. Future ones are assumed to
    /// exist.
    pub fn was_skipped(self) -> bool {
        let series = self.series();
        let exists = match self.is_valkey {
            true => matches!(series, (7, 2) | (8, 0 | 1) | (9.., _)),
            false => matches!(
                series,
                (..=2 | 9.., _) | (3..=8, 0) | (3 | 6..=8, 2) | (7 | 8, 4) | (8, 6 | 8..)
            ),
        };
        !exists
    }

    /// Returns the version that it reports, such as `7.4.0`.
    pub fn number(self) -> String {
        let ((major, minor), simulated) = (self.series(), Release::of_version(self.version()));
        let usual = simulated.patch.filter(|_| simulated.series() == (major, minor));
        format!("{major}.{minor}.{}", self.patch.or(usual).unwrap_or(0))
    }

    /// Returns the version of its RDB files (docs/FORMATS.md). The newest release counts as the simulated one.
    fn rdb(self) -> u32 {
        match (self.is_valkey, self.major, self.minor) {
            (true, Some(..=8), _) | (false, Some(7), Some(2 | 3)) => 11,
            (true, None, _) | (true, Some(9), None | Some(0 | 1)) => 80,
            (true, ..) => 81,
            (false, Some(..=3), _) => 7,
            (false, Some(4), _) => 8,
            (false, Some(5 | 6), _) => 9,
            (false, Some(7), Some(0 | 1)) => 10,
            (false, Some(7), _) | (false, Some(8), Some(..=5)) => 12,
            (false, Some(8), Some(6 | 7)) => 13,
            (false, None, _) | (false, Some(8), None | Some(8 | 9)) => 14,
            (false, Some(8), Some(10 | 11)) => 16,
            (false, ..) => 17,
        }
    }

    /// Returns whether it loads another release's RDB files. The products' formats diverge after RDB 11.
    pub fn reads(self, writer: Release) -> bool {
        writer.rdb() <= self.rdb() && (writer.rdb() <= 11 || writer.is_valkey == self.is_valkey)
    }

    /// Returns whether it certainly cannot load files of this RDB version. A tag such as `8` can still gain newer ones.
    pub(crate) fn refuses_rdb(self, version: u32) -> bool {
        let is_of_other_product = version > 11 && (version >= 80) != self.is_valkey;
        is_of_other_product || self.is_fixed() && version > self.rdb()
    }

    /// Returns whether it names one series for good. A tag such as `latest` or `8` moves on to newer ones.
    pub(crate) fn is_fixed(self) -> bool {
        let newest_major = Release::of_version(Version::nearest(self.is_valkey, None, None)).major;
        self.minor.is_some() || self.major.is_some() && self.major < newest_major
    }

    /// Returns [`Release::reads`] for the versions that stand in for the two releases.
    pub fn reads_when_simulated(self, writer: Release) -> bool {
        Release::of_version(self.version()).reads(Release::of_version(writer.version()))
    }

    /// Returns whether a full sync from `master` works in the simulator, but can fail on the real servers.
    pub fn hides_failed_sync(self, master: Release) -> bool {
        // Only from 9.1 on does Valkey send RDB 11 to older replicas.
        let lacks_fallback = master.is_valkey && (master.major, master.minor) == (Some(9), Some(0));
        !self.reads(master) && (self.reads_when_simulated(master) || (lacks_fallback && self.rdb() >= 11))
    }

    /// Returns the version that simulates it.
    pub fn version(self) -> Version {
        Version::nearest(self.is_valkey, self.major, self.minor)
    }

    /// Returns true if the engine implements exactly this release, apart from its patch version.
    pub fn is_simulated(self) -> bool {
        let version = format!("{}.", self.version());
        self.major.is_some() && version.starts_with(&format!("{self}."))
    }

    /// Returns a sentence that says how it is simulated. `source` says where the release was found, such as
    /// an image.
    pub fn explain(self, source: &str) -> String {
        let version = self.version();
        let limit = match self.is_simulated() {
            true => String::new(),
            false => format!(" Commands and options that {self} lacks may succeed here."),
        };
        let remark = match (self.is_valkey, self.major) {
            (_, None) => return format!("{source} names no version, so the newest is simulated: {version}."),
            _ if self.is_simulated() => "",
            (true, Some(..=7)) => ", from which it was forked",
            (true, Some(8)) => {
                ", which has its directives, defaults and resharding rules. Valkey 8 itself fails over more \
                 slowly, lacks `SHUTDOWN FAILOVER` and atomic slot migration, and writes RDB 11"
            }
            (false, Some(7)) if version == Version::Redis8 => {
                ", the newest simulated version, because Redis 7.2 lacks some of its commands"
            }
            _ if version == Version::nearest(self.is_valkey, None, None) => ", the newest simulated version",
            _ => ", the nearest simulated version",
        };
        format!("{source} names {self}. It is simulated as {version}{remark}.{limit}")
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.product())?;
        self.major.map_or(Ok(()), |major| write!(f, " {major}"))?;
        self.minor.map_or(Ok(()), |minor| write!(f, ".{minor}"))
    }
}

/// Returns whether a version is one of Valkey.
pub fn is_valkey(version: Version) -> bool {
    version.product() == "Valkey"
}

/// Returns the official container image of a version.
pub fn image_of(version: Version) -> String {
    format!("{}:{}", if is_valkey(version) { "valkey/valkey" } else { "redis" }, version.release())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn real_formats_can_differ_from_the_simulated_ones() {
        for (reader, writer, expected) in [
            ("redis:7.4", "redis:8.8", (false, true, true)),
            ("redis:7.4", "redis:8.2", (true, true, false)),
            ("redis:6.2", "redis:7.0", (false, true, true)),
            ("valkey:8.1", "valkey:9.1", (false, true, true)),
            ("redis:7.2", "valkey:8.1", (true, false, false)),
            ("redis:7.2", "valkey:9.0", (false, false, true)),
            ("redis:7.2", "valkey:9.1", (false, false, false)),
            ("valkey:9.1", "redis:7.4", (false, false, false)),
        ] {
            let [own, other] = [reader, writer].map(|image| Release::of_image(image).unwrap());
            let found = (own.reads(other), own.reads_when_simulated(other), own.hides_failed_sync(other));
            assert_eq!(found, expected, "{reader} {writer}");
        }
    }

    #[test]
    fn only_the_nearest_version_is_called_so() {
        for (image, words) in [
            ("redis:6.2", "as Redis 7.0, the nearest simulated version."),
            ("redis:7.4", "as Redis 8.8, the newest simulated version, because Redis 7.2 lacks"),
            ("redis:8.0", "as Redis 8.8, the newest simulated version."),
            ("valkey:9.0", "as Valkey 9.1, the newest simulated version."),
        ] {
            let text = Release::of_image(image).unwrap().explain(image);
            assert!(text.contains(words), "{text}");
        }
    }

    #[test]
    fn each_release_has_its_nearest_version() {
        for (image, name, is_simulated) in [
            ("redis:6.2-alpine", "redis-7.0", false),
            ("localhost:5000/redis:7.0.15", "redis-7.0", true),
            ("bitnami/redis-cluster:7.2-debian-12", "redis-7.2", true),
            ("redis:7", "redis-8", false),
            ("redis:7.4", "redis-8", false),
            ("redis:8-alpine3.21", "redis-8", true),
            ("redis:8.2", "redis-8", false),
            ("redis:alpine3.18", "redis-8", false),
            ("redis@sha256:70", "redis-8", false),
            ("valkey/valkey:7.2", "redis-7.2", false),
            ("valkey/valkey:8.1", "valkey-9", false),
            ("valkey/valkey:9.1.0", "valkey-9", true),
        ] {
            let release = Release::of_image(image).unwrap();
            assert_eq!((release.version().name(), release.is_simulated()), (name, is_simulated), "{image}");
        }
        for image in ["shop-redis-cache:3", "redis-exporter:1.5", "redis:20240101", "debian:12"] {
            assert_eq!(Release::of_image(image), None, "{image}");
        }
        let named = |package| Release::of_package(package).unwrap().to_string();
        let packages = ["redis-server=6:8.8.0-1rl1", "redis-7.2.4", "valkey-server"];
        assert_eq!(packages.map(named), ["Redis 8.8", "Redis 7.2", "Valkey"]);
    }
}
