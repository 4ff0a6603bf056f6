//! The programs that encode or generate text: checksums, `base64`, `openssl`, `envsubst` and `printenv`.

use crate::errno::NOT_FOUND;
use crate::options::Options;
use crate::syntax::{is_name, is_name_char};
use crate::{Host, Run, within_limit};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha1::Digest;

pub const TEXT_PROGRAMS: [&str; 7] =
    ["base64", "envsubst", "md5sum", "openssl", "printenv", "sha1sum", "sha256sum"];

const OPENSSL_USES: &str = "`openssl` has only md5, sha1, sha256 and `rand -hex` here.";

/// What these programs need of a host.
pub trait TextHost: Host {
    /// Returns the text of a file, or `None` if it does not exist.
    fn read_text(&mut self, path: &str) -> Run<Option<String>> {
        self.load(path).map(Some)
    }

    /// Returns random bits, which are the same in every replay.
    fn random_bits(&mut self) -> u64;

    /// Reports that the input of `base64 -d` is invalid, and returns the exit status.
    fn report_invalid_input(&mut self, message: &str) -> Run {
        self.print_error(message, 1)
    }
}

/// RFC 1321.
fn md5(bytes: &[u8]) -> Vec<u8> {
    const SHIFTS: [[u32; 4]; 4] = [[7, 12, 17, 22], [5, 9, 14, 20], [4, 11, 16, 23], [6, 10, 15, 21]];
    let sines: [u32; 64] =
        std::array::from_fn(|at| (libm::sin(at as f64 + 1.0).abs() * 4_294_967_296.0) as u32);
    let mut padded = [bytes, &[0x80]].concat();
    padded.resize((padded.len() + 8).next_multiple_of(64) - 8, 0);
    padded.extend((bytes.len() as u64 * 8).to_le_bytes());
    let mut state = [0x6745_2301u32, 0xefcd_ab89, 0x98ba_dcfe, 0x1032_5476];

    for block in padded.chunks(64) {
        let [mut a, mut b, mut c, mut d] = state;
        for (step, sine) in sines.iter().enumerate() {
            let (mixed, at) = match step / 16 {
                0 => (b & c | !b & d, step),
                1 => (d & b | !d & c, 5 * step + 1),
                2 => (b ^ c ^ d, 3 * step + 5),
                _ => (c ^ (b | !d), 7 * step),
            };
            let word = u32::from_le_bytes(std::array::from_fn(|byte| block[at % 16 * 4 + byte]));
            let sum = a.wrapping_add(mixed).wrapping_add(*sine).wrapping_add(word);
            a = d;
            d = c;
            c = b;
            b = b.wrapping_add(sum.rotate_left(SHIFTS[step / 16][step % 4]));
        }
        state = std::array::from_fn(|at| state[at].wrapping_add([a, b, c, d][at]));
    }
    state.iter().flat_map(|word| word.to_le_bytes()).collect()
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn digest(algorithm: &str, text: &str) -> Run<String> {
    Ok(hex(&match algorithm {
        "md5" => md5(text.as_bytes()),
        "sha1" => sha1::Sha1::digest(text).to_vec(),
        "sha256" => sha2::Sha256::digest(text).to_vec(),
        _ => return Err(OPENSSL_USES.into()),
    }))
}

/// Splits `NAME…` or `{NAME}…`, the text after a dollar sign.
fn variable_at(text: &str) -> Option<(&str, &str)> {
    let parts = match text.strip_prefix('{') {
        Some(rest) => rest.split_once('}')?,
        None => text.split_at(text.find(|c| !is_name_char(c)).unwrap_or(text.len())),
    };
    is_name(parts.0).then_some(parts)
}

/// Runs one of [`TEXT_PROGRAMS`].
pub fn run(host: &mut impl TextHost, name: &str, args: &[String]) -> Run {
    let words: Vec<&str> = args.iter().map(String::as_str).collect();
    let output = match (name, &words[..]) {
        ("printenv", _) => return printenv(host, args),
        ("envsubst", [] | [_]) => envsubst(host, words.first().copied())?,
        ("openssl", ["rand", "-hex", count]) => {
            let count: u8 = count.parse().map_err(|_| "`openssl rand` makes up to 255 bytes here.")?;
            hex(&Vec::from_iter((0..count).map(|_| host.random_bits() as u8))) + "\n"
        }
        ("openssl", [algorithm] | ["dgst", algorithm]) => {
            let algorithm = algorithm.trim_start_matches('-');
            let digest = digest(algorithm, &host.take_input().unwrap_or_default())?;
            format!("{}(stdin)= {digest}\n", algorithm.to_uppercase().replace("SHA256", "SHA2-256"))
        }
        ("openssl", _) => return Err(OPENSSL_USES.into()),
        _ => return encode(host, name, &Options::of(args, "w wrap")),
    };
    host.spend(output.len())?;
    host.print(&output)
}

/// Runs `base64` or a checksum program such as `sha1sum`, on one file or the standard input.
fn encode(host: &mut impl TextHost, name: &str, options: &Options<'_>) -> Run {
    options.only(name, if name == "base64" { "d D w decode wrap" } else { "" })?;
    let (path, text) = match &options.rest[..] {
        [path] if path != "-" => match host.read_text(path)? {
            Some(text) => (path.as_str(), text),
            None => return host.print_error(&format!("{name}: {path}: {NOT_FOUND}"), 1),
        },
        [] | [_] => ("-", host.take_input().unwrap_or_default()),
        _ => return Err(format!("This use of `{name}` is not simulated.").into()),
    };
    host.spend(text.len())?;

    if name != "base64" {
        return host.print(&format!("{}  {path}\n", digest(name.trim_end_matches("sum"), &text)?));
    }
    if options.has("d D decode") {
        let Ok(bytes) = STANDARD.decode(text.replace('\n', "")) else {
            return host.report_invalid_input("base64: invalid input");
        };
        return host.print(&String::from_utf8(bytes).map_err(|_| "Binary data is not supported here.")?);
    }
    let encoded = STANDARD.encode(text);
    match options.number("w wrap")?.unwrap_or(76) {
        0 => host.print(&encoded),
        width => {
            let lines = encoded.as_bytes().chunks(width).map(|line| String::from_utf8_lossy(line) + "\n");
            host.print(&lines.collect::<String>())
        }
    }
}

/// `wanted` names the variables to replace; without it, all are.
fn envsubst(host: &mut impl Host, wanted: Option<&str>) -> Run<String> {
    let wanted: Option<Vec<&str>> =
        wanted.map(|text| text.split('$').skip(1).filter_map(|it| Some(variable_at(it)?.0)).collect());
    let input = host.take_input().unwrap_or_default();
    let mut parts = input.split('$');
    let mut output = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match variable_at(part).filter(|(name, _)| wanted.as_ref().is_none_or(|all| all.contains(name))) {
            Some((name, rest)) => output.extend([&host.scope.environment(name).unwrap_or_default(), rest]),
            None => output.extend(["$", part]),
        }
        within_limit(output.len())?;
    }
    Ok(output)
}

/// Prints the values of these exported variables, or else all of them with their names.
pub fn printenv(host: &mut impl Host, names: &[String]) -> Run {
    let scope = &host.scope;
    let lines: Vec<String> = if names.is_empty() {
        scope
            .variables
            .keys()
            .filter_map(|name| Some(format!("{name}={}\n", scope.environment(name)?)))
            .collect()
    } else {
        names.iter().filter_map(|name| Some(scope.environment(name)? + "\n")).collect()
    };
    host.print(&lines.concat()).map(|_| i32::from(lines.len() < names.len()))
}
