//! The folder of an export. Its files are written in a hidden one inside it, and moved out when all are on the disk: an export that
//! stops leaves no file that looks whole.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use kotoba_terminal::CliError;

const UNFINISHED: &str = ".kotoba-export-";

pub(super) struct Folder {
    path: PathBuf,
    unfinished: TempDir,
}

impl Folder {
    /// Refuses a folder with files in it: they would be overwritten, or loaded with the export.
    pub(super) fn begin(path: &Path) -> Result<Self, CliError> {
        fs::create_dir_all(path)?;
        for entry in fs::read_dir(path)? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            if name.starts_with(UNFINISHED) {
                let left = path.join(name);
                return Err(CliError::Usage(format!(
                    "{} belongs to an export that is still running or was interrupted: if none is running, delete it",
                    left.display()
                )));
            }
            // A new file system has lost+found.
            if !name.starts_with('.') && name != "lost+found" {
                return Err(CliError::Usage(format!(
                    "{} already contains {name}: choose an empty or a new folder",
                    path.display()
                )));
            }
        }
        Ok(Folder {
            path: path.to_owned(),
            unfinished: tempfile::Builder::new().prefix(UNFINISHED).tempdir_in(path)?,
        })
    }

    pub(super) fn create(&self, name: &str) -> io::Result<BufWriter<File>> {
        File::create_new(self.unfinished.path().join(name)).map(BufWriter::new)
    }

    /// Writes a script, unless it is empty.
    pub(super) fn write_script(&self, name: &str, script: &str) -> io::Result<()> {
        if script.is_empty() {
            return Ok(());
        }
        let mut file = self.create(name)?;
        file.write_all(script.as_bytes())?;
        close(file)
    }

    /// A file without a name, on the disk that was chosen for the export.
    pub(super) fn scratch(&self) -> io::Result<File> {
        tempfile::tempfile_in(self.unfinished.path())
    }

    /// Gives the number of files.
    pub(super) fn finish(self) -> io::Result<usize> {
        let files = fs::read_dir(self.unfinished.path())?.collect::<io::Result<Vec<_>>>()?;
        for file in &files {
            fs::rename(file.path(), self.path.join(file.file_name()))?;
        }
        self.unfinished.close()?;
        File::open(&self.path)?.sync_all()?;
        Ok(files.len())
    }
}

pub(super) fn close(file: BufWriter<File>) -> io::Result<()> {
    file.into_inner()?.sync_all()
}
