//! How messages cross between the page and its worker: as bytes (postcard), in a buffer that is handed over.
//!
//! As JavaScript objects they would cost a call into the browser for each field of each node in each frame, and much more code to read: a
//! field would be looked for by its name. Both ends are built together, so the bytes need no version. A plain string comes from a
//! worker that could not load its program (static/engine.js).

use serde::Serialize;
use serde::de::DeserializeOwned;

/// A message as bytes.
///
/// # Errors
/// None for the types of the protocol, all of which know their lengths.
pub fn to_bytes(message: &impl Serialize) -> Result<Vec<u8>, String> {
    postcard::to_allocvec(message).map_err(|error| error.to_string())
}

/// A message out of bytes.
///
/// # Errors
/// Why these are not the bytes of one.
pub fn from_bytes<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    match postcard::take_from_bytes(bytes) {
        Ok((message, [])) => Ok(message),
        Ok((_, rest)) => Err(format!("{} bytes stand behind the message", rest.len())),
        Err(error) => Err(error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Answer, FromWorker, Reply, ToEngine, ToWorker};

    #[test]
    fn a_message_comes_back_as_it_went() {
        let list = Reply::List(vec![Reply::Null, Reply::Integer(-7), Reply::Bytes(vec![0, 255].into())]);
        let answer = FromWorker::Answer { id: 9, result: Ok(Answer::Reply(list)) };
        assert_eq!(from_bytes(&to_bytes(&answer).unwrap()), Ok(answer));
        let line = ToWorker::from(ToEngine::Line { id: 1, line: "crash A1".into() });
        assert_eq!(from_bytes(&to_bytes(&line).unwrap()), Ok(line));
    }

    #[test]
    fn bytes_that_are_no_message_are_refused() {
        let bytes = to_bytes(&ToWorker::from(ToEngine::Line { id: 1, line: "crash A1".into() })).unwrap();
        assert!(from_bytes::<ToWorker>(&bytes[..bytes.len() - 1]).is_err());
        assert!(from_bytes::<ToWorker>(&[&bytes[..], &[0]].concat()).is_err());
        assert!(from_bytes::<ToWorker>(&[255; 4]).is_err());
        // A length that the bytes cannot hold asks for no memory.
        assert!(from_bytes::<FromWorker>(&[1, 255, 255, 255, 255, 15]).is_err());
    }
}
