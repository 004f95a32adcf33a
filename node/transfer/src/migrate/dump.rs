//! Recognises a dump or a backup of Neo4j that was given to a command which expects an address or a folder.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use kotoba_terminal::CliError;

const ADVICE: &str = "the file is a dump or a backup of Neo4j, which only Neo4j can read: load it into a Neo4j with \
    neo4j-admin, start that, and run kotoba migrate";

/// Fails with advice if the path names a dump or a backup of Neo4j. The caller reports any other fault of the path.
pub fn refuse_dump(path: &Path) -> Result<(), CliError> {
    // Opening a named pipe would block.
    if path.is_file() && is_dump(path) {
        return Err(CliError::Usage(format!("{}: {ADVICE}", path.display())));
    }
    Ok(())
}

fn is_dump(path: &Path) -> bool {
    let mut magic = [0; 5];
    if File::open(path)
        .and_then(|mut file| file.read_exact(&mut magic))
        .is_err()
    {
        return false;
    }
    match magic {
        [b'B' | b'D', b'G' | b'Z', b'V', b'0'..=b'9', 0..=8 | 0x1f | 0x28] => true,
        // The dumps of Neo4j 4 are zstd or gzip archives without a mark of their own.
        [0x28, 0xb5, 0x2f, 0xfd, _] | [0x1f, 0x8b, ..] => path
            .extension()
            .is_some_and(|ending| ending == "dump" || ending == "backup"),
        _ => false,
    }
}
