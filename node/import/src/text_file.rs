//! Small files that people write in an editor: settings, mappings and passwords.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// Far more than a person writes; a larger file was named by mistake.
const MAX_BYTES: u64 = 4 << 20;

/// Reads UTF-8, or UTF-16 behind a byte order mark.
pub fn read(path: &Path) -> io::Result<String> {
    read_from(File::open(path)?)
}

pub fn read_from(source: impl Read) -> io::Result<String> {
    let invalid = |message: String| io::Error::new(io::ErrorKind::InvalidData, message);
    let mut bytes = Vec::new();
    if source.take(MAX_BYTES + 1).read_to_end(&mut bytes)? as u64 > MAX_BYTES {
        return Err(invalid(format!(
            "it has more than {MAX_BYTES} bytes: is it the right file?"
        )));
    }
    let (text, encoding, is_malformed) = encoding_rs::UTF_8.decode(&bytes);
    if is_malformed {
        let line = 1 + text
            .lines()
            .take_while(|line| !line.contains(char::REPLACEMENT_CHARACTER))
            .count();
        return Err(invalid(format!(
            "line {line} is not {}: save the file as UTF-8",
            encoding.name()
        )));
    }
    Ok(text.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn saved(bytes: &[u8]) -> Result<String, String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), bytes).unwrap();
        read(file.path()).map_err(|error| error.to_string())
    }

    #[test]
    fn what_editors_of_windows_save_is_read_or_refused_with_its_line() {
        assert_eq!(saved(b"\xef\xbb\xbfa").as_deref(), Ok("a"));
        assert_eq!(saved(b"\xff\xfea\0\xfc\0").as_deref(), Ok("aü"));
        assert!(saved(b"a\n\xfc").unwrap_err().starts_with("line 2 is not UTF-8"));
        assert!(saved(&vec![b' '; 5 << 20]).unwrap_err().contains("the right file"));
    }
}
