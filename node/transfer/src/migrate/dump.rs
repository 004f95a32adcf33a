//! Recognises a dump or a backup of Neo4j that was given to a command which expects an address or a folder.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use kotoba_terminal::CliError;

use crate::load::{LayoutError, is_dump};

/// Fails with advice if the path names a dump or a backup of Neo4j. The caller reports any other fault of the path.
pub fn refuse_dump(path: &Path) -> Result<(), CliError> {
    let mut magic = [0; 5];
    // Opening a named pipe would block.
    let is_read = path.is_file() && File::open(path).is_ok_and(|mut file| file.read_exact(&mut magic).is_ok());
    if is_read && is_dump(path, &magic) {
        return Err(CliError::Usage(format!("{}: {}", path.display(), LayoutError::Dump)));
    }
    Ok(())
}
