//! The images under test and those of earlier releases, which are built from ready programs and given to all nodes.
//!
//! A tag is the hash of what is in the image, so that no node can start an older build under the same name.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::sync::Mutex;

use crate::platform::{ImageBuilder, Platform};
use crate::process::Program;
use crate::say::say;
use crate::settings::Settings;

/// One image, with nothing pulled but what the machine has.
const BUILD_LIMIT: Duration = Duration::from_secs(300);
/// Hex digits of the hash in a tag: 64 bits.
const TAG_DIGITS: usize = 16;
/// The stage that is appended to the Dockerfile for a dynamically linked program.
const WITH_LIBRARIES: &str = "with-libraries";

/// The images of releases that the nodes have received in this run. Steps that need the same image wait for each other here.
static RELEASED: Mutex<BTreeMap<(Release, Target), Image>> = Mutex::const_new(BTreeMap::new());

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Release {
    /// 0.1.0 has format level 0, without indexes and TLS.
    First,
    /// 0.2.0 has format level 1.
    Second,
    /// 0.3.0 has format level 2.
    Third,
    /// 0.4.0 has format level 3.
    Fourth,
    /// 0.5.0 has format level 4. It is the last release that founds open clusters by default.
    Fifth,
}

impl Release {
    fn commit(self) -> &'static str {
        match self {
            Release::First => "f78aa4f",
            Release::Second => "fb0dd75",
            Release::Third => "8aa8fc0d",
            Release::Fourth => "fb35b765",
            Release::Fifth => "763f61c0",
        }
    }
}

/// A stage of the Dockerfile, and the program that it holds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Target {
    stage: &'static str,
    program: &'static str,
}

const NODE: Target = Target {
    stage: "node",
    program: "kotoba",
};
const OPERATOR: Target = Target {
    stage: "operator",
    program: "kotoba-operator",
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    pub repository: String,
    pub tag: String,
}

impl Image {
    pub fn name(&self) -> String {
        format!("{}:{}", self.repository, self.tag)
    }
}

#[derive(Clone, Debug)]
pub struct Images {
    pub node: Image,
    pub operator: Image,
}

/// Builds what is not built yet and gives it to the nodes.
pub async fn provide(settings: &Settings, platform: &Platform) -> Result<Images> {
    let (node, operator) = tokio::try_join!(
        provide_present(settings, platform, NODE),
        provide_present(settings, platform, OPERATOR)
    )?;
    Ok(Images { node, operator })
}

/// Returns the node image of a release, or reports that the test is skipped.
pub async fn provide_released(settings: &Settings, platform: &Platform, release: Release) -> Result<Option<Image>> {
    provide_of_release(settings, platform, release, NODE).await
}

/// Returns both images of a release, or reports that the test is skipped.
pub async fn provide_released_with_operator(
    settings: &Settings,
    platform: &Platform,
    release: Release,
) -> Result<Option<Images>> {
    let node = provide_of_release(settings, platform, release, NODE).await?;
    let operator = provide_of_release(settings, platform, release, OPERATOR).await?;
    Ok(node.zip(operator).map(|(node, operator)| Images { node, operator }))
}

async fn provide_present(settings: &Settings, platform: &Platform, target: Target) -> Result<Image> {
    let program = settings.binaries().join(target.program);
    ensure!(
        program.is_file(),
        "{} is missing: run scripts/build.sh {}",
        program.display(),
        target.program
    );
    let libraries = libraries_of(&program).await?;
    let image = Image {
        repository: format!("localhost/{}", target.program),
        tag: tag(settings, libraries.iter().chain([&program]))?,
    };
    if !archive(settings, &image).is_file() {
        build(settings, platform.image_builder, target, &program, &libraries, &image).await?;
    }
    load(settings, platform, &image).await?;
    Ok(image)
}

async fn provide_of_release(
    settings: &Settings,
    platform: &Platform,
    release: Release,
    target: Target,
) -> Result<Option<Image>> {
    if !cfg!(target_arch = "x86_64") {
        kotoba_testing::unsupported("the released binaries run only on x86-64");
        return Ok(None);
    }
    let commit = release.commit();
    let Some(packed) = kotoba_testing::shared(&format!("released/{commit}-binaries.tar.zst")) else {
        return Ok(None);
    };
    let mut provided = RELEASED.lock().await;
    if let Some(image) = provided.get(&(release, target)) {
        return Ok(Some(image.clone()));
    }
    let image = Image {
        repository: format!("localhost/{}-released-{commit}", target.program),
        tag: tag(settings, [&packed])?,
    };
    if !archive(settings, &image).is_file() {
        let folder = settings.scratch.join("released").join(commit);
        let program = folder.join(target.program);
        tokio::task::spawn_blocking(move || unpack_once(&packed, &folder)).await??;
        build(settings, platform.image_builder, target, &program, &[], &image).await?;
    }
    load(settings, platform, &image).await?;
    provided.insert((release, target), image.clone());
    Ok(Some(image))
}

/// Unpacks the programs of a release. The folder exists only when it is complete.
fn unpack_once(packed: &Path, folder: &Path) -> Result<()> {
    if folder.is_dir() {
        return Ok(());
    }
    let packed = std::fs::File::open(packed).context("opening the released binaries")?;
    let plain = ruzstd::decoding::StreamingDecoder::new(std::io::BufReader::new(packed))?;
    let partial = folder.with_extension("part");
    tar::Archive::new(plain)
        .unpack(&partial)
        .and_then(|()| std::fs::rename(&partial, folder))
        .context("unpacking the released binaries")
}

async fn load(settings: &Settings, platform: &Platform, image: &Image) -> Result<()> {
    platform
        .load_image(settings, &archive(settings, image), &image.name())
        .await?;
    say(format!("{} is on all nodes", image.name()));
    Ok(())
}

/// Returns the shared libraries of a program and its loader. A static program has none.
async fn libraries_of(program: &Path) -> Result<Vec<PathBuf>> {
    // For some static programs, ldd fails and lists nothing.
    let output = Program::new("ldd").arg(program).output(BUILD_LIMIT).await?;
    listed_libraries(&String::from_utf8_lossy(&output.stdout))
        .with_context(|| format!("listing the libraries of {}", program.display()))
}

fn listed_libraries(listing: &str) -> Result<Vec<PathBuf>> {
    ensure!(!listing.contains("not found"), "a library is missing:\n{listing}");
    let paths = listing.split_whitespace().filter(|word| word.starts_with('/'));
    Ok(paths.map(PathBuf::from).collect())
}

/// Returns the hash of these files and the Dockerfile.
fn tag<'a>(settings: &Settings, files: impl IntoIterator<Item = &'a PathBuf>) -> Result<String> {
    let mut hasher = blake3::Hasher::new();
    for file in files
        .into_iter()
        .cloned()
        .chain([settings.repository.join("Dockerfile")])
    {
        let bytes = std::fs::read(&file).with_context(|| format!("reading {}", file.display()))?;
        hasher.update(&bytes);
    }
    Ok(hasher.finalize().to_hex()[..TAG_DIGITS].to_owned())
}

fn archive(settings: &Settings, image: &Image) -> PathBuf {
    let name = image.repository.replace('/', "-");
    let folder = settings.scratch.join("images");
    folder.join(format!("{name}-{}.tar", image.tag))
}

/// Builds the archive of an image from the Dockerfile, whose stage `build` is replaced by a folder with these files.
async fn build(
    settings: &Settings,
    builder: ImageBuilder,
    target: Target,
    program: &Path,
    libraries: &[PathBuf],
    image: &Image,
) -> Result<()> {
    let archive = archive(settings, image);
    forget_older(&archive)?;
    let folder = settings
        .scratch
        .join(format!("building-{}-{}", target.stage, image.tag));
    copy(program, &folder.join(target.program))?;
    for library in libraries {
        copy(library, &folder.join("libraries").join(library.strip_prefix("/")?))?;
    }
    let mut dockerfile = std::fs::read_to_string(settings.repository.join("Dockerfile"))?;
    let mut stage = target.stage;
    if !libraries.is_empty() {
        dockerfile.push_str(&stage_with_libraries(stage, libraries));
        stage = WITH_LIBRARIES;
    }
    std::fs::write(folder.join("Dockerfile"), dockerfile).context("writing the Dockerfile")?;
    match builder {
        ImageBuilder::Docker => build_with_docker(stage, &folder, image, &archive).await?,
        ImageBuilder::Buildah => build_with_buildah(settings, stage, &folder, image, &archive).await?,
    }
    std::fs::remove_dir_all(&folder).with_context(|| format!("removing {}", folder.display()))
}

/// Copies a file, and lets every user enter the new folders, because the program in the image does not run as their owner.
fn copy(from: &Path, to: &Path) -> Result<()> {
    let missing = Vec::from_iter(to.ancestors().skip(1).take_while(|folder| !folder.is_dir()));
    for folder in missing.into_iter().rev() {
        std::fs::create_dir_all(folder)
            .and_then(|()| std::fs::set_permissions(folder, Permissions::from_mode(0o755)))
            .with_context(|| format!("making {}", folder.display()))?;
    }
    std::fs::copy(from, to)
        .map(drop)
        .with_context(|| format!("copying {}", from.display()))
}

/// Returns a stage that adds the libraries to another. The image lacks the loader's cache, so a variable names their folders.
fn stage_with_libraries(base: &str, libraries: &[PathBuf]) -> String {
    let folders = BTreeSet::from_iter(libraries.iter().filter_map(|library| library.parent()?.to_str()));
    let path = Vec::from_iter(folders).join(":");
    format!("\nFROM {base} AS {WITH_LIBRARIES}\nCOPY --from=build /libraries/ /\nENV LD_LIBRARY_PATH={path}\n")
}

async fn build_with_buildah(
    settings: &Settings,
    stage: &str,
    folder: &Path,
    image: &Image,
    archive: &Path,
) -> Result<()> {
    Program::new(settings.cluster_script("build-image.sh"))
        .args([stage, &image.name()])
        .args([folder, archive])
        .env("KOTOBA_DOCKERFILE", folder.join("Dockerfile"))
        .run(BUILD_LIMIT)
        .await
        .map(drop)
}

/// Only the newest archives are kept: each build makes two of tens of megabytes.
fn forget_older(archive: &Path) -> Result<()> {
    let folder = archive.parent().context("an archive without a folder")?;
    std::fs::create_dir_all(folder).with_context(|| format!("making {}", folder.display()))?;
    let prefix = archive
        .file_name()
        .and_then(|name| name.to_str()?.rsplit_once('-'))
        .map(|(prefix, _)| prefix.to_owned())
        .context("an archive without a name")?;
    for entry in std::fs::read_dir(folder).context("listing image archives")? {
        let path = entry.context("listing image archives")?.path();
        let name = path.file_name().and_then(|name| name.to_str());
        let same = name.and_then(|name| name.rsplit_once('-'));
        if same.is_some_and(|(of, _)| of == prefix) {
            std::fs::remove_file(&path).with_context(|| format!("removing {}", path.display()))?;
        }
    }
    Ok(())
}

async fn build_with_docker(stage: &str, folder: &Path, image: &Image, archive: &Path) -> Result<()> {
    Program::new("docker")
        .args(["build", "--target", stage, "--tag", &image.name()])
        .args(["--build-context", &format!("build={}", folder.display())])
        .arg(folder)
        .env("DOCKER_BUILDKIT", "1")
        .run(BUILD_LIMIT)
        .await?;
    Program::new("docker")
        .args(["save", "--output"])
        .arg(archive)
        .arg(image.name())
        .run(BUILD_LIMIT)
        .await
        .map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_libraries_include_the_loader_and_a_static_program_has_none() {
        let listing = "\tlinux-vdso.so.1 (0x1)\n\tlibc.so.6 => /lib/libc.so.6 (0x2)\n\t/lib64/ld.so.2 (0x3)\n";
        let expected = ["/lib/libc.so.6", "/lib64/ld.so.2"].map(PathBuf::from);
        assert_eq!(listed_libraries(listing).unwrap(), expected);
        assert!(listed_libraries("\tstatically linked\n").unwrap().is_empty());
        assert!(listed_libraries("\tlibm.so.6 => not found\n").is_err());
    }

    #[test]
    fn an_older_archive_goes_and_another_image_stays() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        for name in ["localhost-kotoba-1.tar", "localhost-kotoba-operator-1.tar"] {
            std::fs::write(path(name), "").unwrap();
        }
        forget_older(&path("localhost-kotoba-2.tar")).unwrap();
        assert!(!path("localhost-kotoba-1.tar").exists());
        assert!(path("localhost-kotoba-operator-1.tar").exists());
    }
}
