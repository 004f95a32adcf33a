//! Files as text, however they were saved: compressed, or in another encoding.

use std::fs::File;
use std::io::{self, BufReader, Cursor, Read, Seek, SeekFrom};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use encoding_rs::{Encoding, UTF_8};
use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::CrcReader;
use flate2::read::{DeflateDecoder, MultiGzDecoder};
use zip::{CompressionMethod, ZipArchive};

/// Large enough that a read is rarely a system call, small against everything else.
const READ_BUFFER_BYTES: usize = 64 << 10;
/// Enough to know every kind of file that is not text.
const MAGIC_BYTES: u64 = 8;
/// Tables shrink to a tenth, dull ones to a hundredth; one repeated byte shrinks to a thousandth.
const MAX_COMPRESSION_RATIO: u64 = 500;
/// So much is unpacked whatever the ratio.
const ALWAYS_UNPACKED_BYTES: u64 = 64 << 20;

pub type Text = Box<dyn Read + Send>;

/// Counts the bytes that are read of a file, before they are unpacked.
struct Counted<R> {
    input: R,
    count: Arc<AtomicU64>,
}

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.input.read(buffer)?;
        self.count.fetch_add(read as u64, Ordering::Relaxed);
        Ok(read)
    }
}

/// Fails where an archive unpacks to far more than a table does.
struct RatioLimit<R> {
    input: R,
    packed_bytes: Arc<AtomicU64>,
    bytes: u64,
}

impl<R: Read> Read for RatioLimit<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.input.read(buffer)?;
        self.bytes += read as u64;
        let allowed = self
            .packed_bytes
            .load(Ordering::Relaxed)
            .saturating_mul(MAX_COMPRESSION_RATIO);
        if self.bytes > allowed.max(ALWAYS_UNPACKED_BYTES) {
            let message = format!(
                "it unpacks to more than {MAX_COMPRESSION_RATIO} times its size: if it is a table, unpack it first"
            );
            return Err(io::Error::new(io::ErrorKind::InvalidData, message));
        }
        Ok(read)
    }
}

/// The file of a zip archive, compared with its checksum at the end.
struct Unzipped<R> {
    input: CrcReader<R>,
    expected: u32,
}

impl<R: Read> Read for Unzipped<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.input.read(buffer)?;
        match read == 0 && !buffer.is_empty() && self.input.crc().sum() != self.expected {
            true => Err(io::Error::new(io::ErrorKind::InvalidData, "the zip archive is damaged")),
            false => Ok(read),
        }
    }
}

/// Returns the text of a file as UTF-8, as far as it is text. `count` grows by what was read of the file.
pub fn of_file(path: &Path, encoding: Option<&'static Encoding>, count: &Arc<AtomicU64>) -> io::Result<Text> {
    decoded(limited(unpacked(path, count)?, count), encoding)
}

/// Returns the text of a stream, which may be compressed by gzip.
pub fn of_stream(stream: impl Read + Send + 'static) -> io::Result<Text> {
    let count = Arc::<AtomicU64>::default();
    let (first, all) = peek(Counted {
        input: stream,
        count: count.clone(),
    })?;
    let plain: Text = match first.as_slice() {
        [0x1f, 0x8b, ..] => Box::new(MultiGzDecoder::new(all)),
        [b'P', b'K', 3, 4, ..] => return Err(io::Error::other("a zip archive can be read only from a file")),
        _ => all,
    };
    decoded(limited(plain, &count), None)
}

/// Fails at once if a stream begins like something that cannot be read as text.
pub fn checked(stream: impl Read + Send + 'static) -> io::Result<Text> {
    let (first, all) = peek(stream)?;
    check_kind(&first).map(|()| all)
}

fn limited(input: Text, packed_bytes: &Arc<AtomicU64>) -> Text {
    Box::new(RatioLimit {
        input,
        packed_bytes: packed_bytes.clone(),
        bytes: 0,
    })
}

/// Reads the first bytes, and gives all of them back to be read.
fn peek(mut input: impl Read + Send + 'static) -> io::Result<(Vec<u8>, Box<dyn Read + Send>)> {
    let mut first = Vec::new();
    input.by_ref().take(MAGIC_BYTES).read_to_end(&mut first)?;
    Ok((first.clone(), Box::new(Cursor::new(first).chain(input))))
}

fn unpacked(path: &Path, count: &Arc<AtomicU64>) -> io::Result<Box<dyn Read + Send>> {
    let counted = |file| Counted {
        input: file,
        count: count.clone(),
    };
    let file = BufReader::with_capacity(READ_BUFFER_BYTES, counted(File::open(path)?));
    let (first, all) = peek(file)?;
    match first.as_slice() {
        [0x1f, 0x8b, ..] => Ok(Box::new(MultiGzDecoder::new(all))),
        [b'P', b'K', 3, 4, ..] => {
            count.store(0, Ordering::Relaxed);
            unzipped(path, counted)
        }
        _ => Ok(all),
    }
}

fn check_kind(first: &[u8]) -> io::Result<()> {
    other_kind(first).map_or(Ok(()), |kind| Err(io::Error::new(io::ErrorKind::InvalidData, kind)))
}

/// What is no text, and cannot be read.
fn other_kind(first: &[u8]) -> Option<&'static str> {
    match first {
        [0x28, 0xb5, 0x2f, 0xfd, ..] => Some("it is compressed by zstd: unpack it first, or pipe it in by zstdcat"),
        [0xfd, b'7', b'z', b'X', b'Z', ..] => Some("it is compressed by xz: unpack it first, or pipe it in by xzcat"),
        [b'B', b'Z', b'h', b'1'..=b'9', ..] => {
            Some("it is compressed by bzip2: unpack it first, or pipe it in by bzcat")
        }
        [b'7', b'z', 0xbc, 0xaf, ..] => Some("it is a 7z archive: unpack it first"),
        [b'P', b'A', b'R', b'1', 0x15, ..] => Some("it is a Parquet file: save it as CSV"),
        [0xd0, 0xcf, 0x11, 0xe0, ..] => Some("it is a spreadsheet: save it as CSV"),
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => Some("it is UTF-32: save it as UTF-8"),
        [0, 0, ..] => Some("it is not a text file"),
        _ => None,
    }
}

/// The one file of an archive.
fn unzipped(path: &Path, counted: impl Fn(File) -> Counted<File>) -> io::Result<Box<dyn Read + Send>> {
    let invalid = |what: String| io::Error::new(io::ErrorKind::InvalidData, what);
    let mut archive = ZipArchive::new(BufReader::new(File::open(path)?))?;
    let names = archive.file_names().map(|name| Ok(name?.into_owned()));
    let names: Vec<String> = names.collect::<io::Result<_>>()?;
    let is_content = |name: &&String| !name.ends_with('/') && !name.starts_with("__MACOSX/");
    let files: Vec<&String> = names.iter().filter(is_content).collect();
    let [name] = files[..] else {
        return Err(invalid(match names.iter().any(|name| name == "[Content_Types].xml") {
            true => "it is a spreadsheet: save it as CSV".to_owned(),
            false => format!(
                "the archive holds {} files, not one: unpack it, and load the unpacked files",
                files.len()
            ),
        }));
    };
    let file = archive.by_name(name)?;
    let begin = file
        .data_start()
        .ok_or_else(|| invalid("the zip archive is damaged".to_owned()))?;
    let (method, length, expected) = (file.compression(), file.compressed_size(), file.crc32());
    if file.encrypted() {
        return Err(invalid("the archive is encrypted: unpack it first".to_owned()));
    }
    drop(file);
    let mut packed = File::open(path)?;
    packed.seek(SeekFrom::Start(begin))?;
    let packed = BufReader::with_capacity(READ_BUFFER_BYTES, counted(packed)).take(length);
    let plain: Box<dyn Read + Send> = match method {
        CompressionMethod::Stored => Box::new(packed),
        CompressionMethod::Deflated => Box::new(DeflateDecoder::new(packed)),
        other => {
            return Err(invalid(format!(
                "the archive is compressed by {other}: unpack it first"
            )));
        }
    };
    Ok(Box::new(Unzipped {
        input: CrcReader::new(plain),
        expected,
    }))
}

/// Decodes by the byte order mark, or else by the named encoding, or else as UTF-8.
fn decoded(plain: Box<dyn Read + Send>, named: Option<&'static Encoding>) -> io::Result<Box<dyn Read + Send>> {
    let (first, all) = peek(plain)?;
    check_kind(&first)?;
    if matches!(first[..], [0x1f, 0x8b, ..] | [b'P', b'K', 3, 4, ..]) {
        return Err(io::Error::new(
            io::ErrorKind::InvalidData,
            "the archive holds another archive: unpack it first",
        ));
    }
    // A decoder would replace what is not UTF-8; the rows report it, with its line.
    let encoding = named.filter(|named| *named != UTF_8);
    let mut builder = DecodeReaderBytesBuilder::new();
    builder
        .encoding(encoding)
        .utf8_passthru(true)
        .strip_bom(true)
        .bom_override(true);
    Ok(Box::new(builder.build(all)))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    const TEXT: &str = "id:ID,name\n1,Müller\n";

    fn read(bytes: &[u8], encoding: Option<&'static Encoding>) -> Result<String, String> {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        file.write_all(bytes).unwrap();
        let count = Arc::default();
        let mut text = String::new();
        let read = of_file(file.path(), encoding, &count).map_err(|error| error.to_string())?;
        BufReader::new(read)
            .read_to_string(&mut text)
            .map_err(|error| error.to_string())?;
        assert_eq!(count.load(Ordering::Relaxed).min(1), 1);
        Ok(text)
    }

    fn utf_16(big_endian: bool, mark: bool) -> Vec<u8> {
        let mark = mark.then_some(0xfeff);
        let units = mark.into_iter().chain(TEXT.encode_utf16());
        units
            .flat_map(|unit| {
                if big_endian {
                    unit.to_be_bytes()
                } else {
                    unit.to_le_bytes()
                }
            })
            .collect()
    }

    fn gz(bytes: &[u8]) -> Vec<u8> {
        let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        packed.write_all(bytes).unwrap();
        packed.finish().unwrap()
    }

    fn zip(files: &[(&str, &[u8])]) -> Vec<u8> {
        let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
        for (name, bytes) in files {
            let stored = zip::write::SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
            archive.start_file(*name, stored).unwrap();
            archive.write_all(bytes).unwrap();
        }
        archive.finish().unwrap().into_inner()
    }

    #[test]
    fn a_file_is_the_same_text_however_it_was_saved() {
        let (windows, _, _) = encoding_rs::WINDOWS_1252.encode(TEXT);
        let forms: [(Vec<u8>, Option<&'static Encoding>); 9] = [
            (TEXT.into(), None),
            ([b"\xef\xbb\xbf", TEXT.as_bytes()].concat(), None),
            (utf_16(false, true), None),
            (utf_16(true, true), None),
            (utf_16(false, false), Some(encoding_rs::UTF_16LE)),
            (utf_16(true, false), Some(encoding_rs::UTF_16BE)),
            (windows.into_owned(), Some(encoding_rs::WINDOWS_1252)),
            (gz(TEXT.as_bytes()), None),
            (zip(&[("people.csv", TEXT.as_bytes())]), None),
        ];
        for (at, (bytes, encoding)) in forms.into_iter().enumerate() {
            assert_eq!(read(&bytes, encoding).as_deref(), Ok(TEXT), "form {at}");
        }
        let halves = [gz(&TEXT.as_bytes()[..9]), gz(&TEXT.as_bytes()[9..])].concat();
        assert_eq!(read(&halves, None).as_deref(), Ok(TEXT), "as `cat a.gz b.gz` makes it");
    }

    #[test]
    fn what_is_no_text_says_what_it_is() {
        let two = zip(&[("a.csv", b"1"), ("b.csv", b"2")]);
        let spreadsheet = zip(&[("[Content_Types].xml", b"1"), ("xl/workbook.xml", b"2")]);
        let mut damaged = zip(&[("a.csv", TEXT.as_bytes())]);
        let name = damaged.windows(4).position(|window| window == b"name").unwrap();
        damaged[name] ^= 1;
        let mut bomb = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
        bomb.write_all(&vec![b'\n'; 1 << 20]).unwrap();
        for (bytes, expected) in [
            (two, "holds 2 files"),
            (spreadsheet, "save it as CSV"),
            (damaged, "is damaged"),
            (gz(&gz(TEXT.as_bytes())), "another archive"),
            (bomb.finish().unwrap().repeat(100), "500 times its size"),
            (vec![0; 100], "not a text file"),
            (b"\x28\xb5\x2f\xfd....".to_vec(), "zstdcat"),
        ] {
            let told = read(&bytes, None).unwrap_err();
            assert!(told.contains(expected), "{told}");
        }
    }
}
