//! The two images under test, made from the static release binaries and given to all nodes.
//!
//! A tag is the hash of what is in the image, so that no node can start an older build under the same name.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::platform::{ImageBuilder, Platform};
use crate::process::Program;
use crate::say::say;
use crate::settings::Settings;

/// One image, with nothing pulled but what the machine has.
const BUILD_LIMIT: Duration = Duration::from_secs(300);
/// Hex digits of the hash in a tag: 64 bits.
const TAG_DIGITS: usize = 16;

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

/// Both images, named after what is in them; nothing is built yet.
pub fn named(settings: &Settings) -> Result<Images> {
    Ok(Images {
        node: name(settings, &settings.binaries(), "kotoba")?,
        operator: name(settings, &settings.binaries(), "kotoba-operator")?,
    })
}

/// Builds what is not built yet and gives it to the nodes.
pub async fn provide(settings: &Settings, platform: &Platform) -> Result<Images> {
    let images = named(settings)?;
    for (target, image) in [("node", &images.node), ("operator", &images.operator)] {
        provide_one(settings, platform, target, &settings.binaries(), image).await?;
    }
    Ok(images)
}

/// Returns the node image of the release with this commit, or reports that the test is skipped.
pub async fn provide_released(settings: &Settings, platform: &Platform, commit: &str) -> Result<Option<Image>> {
    provide_of_release(settings, platform, commit, "node", "kotoba").await
}

/// Returns both images of the release with this commit, or reports that the test is skipped.
pub async fn provide_released_with_operator(
    settings: &Settings,
    platform: &Platform,
    commit: &str,
) -> Result<Option<Images>> {
    let node = provide_released(settings, platform, commit).await?;
    let operator = provide_of_release(settings, platform, commit, "operator", "kotoba-operator").await?;
    Ok(node.zip(operator).map(|(node, operator)| Images { node, operator }))
}

async fn provide_of_release(
    settings: &Settings,
    platform: &Platform,
    commit: &str,
    target: &str,
    binary: &str,
) -> Result<Option<Image>> {
    if !cfg!(target_arch = "x86_64") {
        kotoba_testing::unsupported("the released binaries run only on x86-64");
        return Ok(None);
    }
    let Some(archive) = kotoba_testing::shared(&format!("released/{commit}-binaries.tar.zst")) else {
        return Ok(None);
    };
    let archive = std::fs::File::open(archive).context("opening the released binaries")?;
    let plain = ruzstd::decoding::StreamingDecoder::new(std::io::BufReader::new(archive))?;
    let binaries = settings.scratch.join(commit);
    tar::Archive::new(plain)
        .unpack(&binaries)
        .context("unpacking the released binaries")?;
    let image = Image {
        repository: format!("localhost/{binary}-released-{commit}"),
        ..name(settings, &binaries, binary)?
    };
    provide_one(settings, platform, target, &binaries, &image).await?;
    Ok(Some(image))
}

async fn provide_one(
    settings: &Settings,
    platform: &Platform,
    target: &str,
    binaries: &Path,
    image: &Image,
) -> Result<()> {
    let archive = archive(settings, image);
    if !archive.is_file() {
        build(settings, platform.image_builder, target, binaries, image, &archive).await?;
    }
    platform.load_image(settings, &archive, &image.name()).await?;
    say(format!("{} is on all nodes", image.name()));
    Ok(())
}

fn name(settings: &Settings, binaries: &Path, binary: &str) -> Result<Image> {
    let path = binaries.join(binary);
    ensure!(
        path.is_file(),
        "{} is missing: run scripts/build-release.sh bin",
        path.display()
    );
    let mut hasher = blake3::Hasher::new();
    for part in [&path, &settings.repository.join("Dockerfile")] {
        let bytes = std::fs::read(part).with_context(|| format!("reading {}", part.display()))?;
        hasher.update(&bytes);
    }
    let digits = hasher.finalize().to_hex();
    Ok(Image {
        repository: format!("localhost/{binary}"),
        tag: digits[..TAG_DIGITS].to_owned(),
    })
}

fn archive(settings: &Settings, image: &Image) -> PathBuf {
    let name = image.repository.replace('/', "-");
    let folder = settings.scratch.join("images");
    folder.join(format!("{name}-{}.tar", image.tag))
}

async fn build(
    settings: &Settings,
    builder: ImageBuilder,
    target: &str,
    binaries: &Path,
    image: &Image,
    archive: &Path,
) -> Result<()> {
    forget_older(archive)?;
    match builder {
        ImageBuilder::Docker => build_with_docker(settings, target, binaries, image, archive).await,
        ImageBuilder::Buildah => {
            Program::new(settings.cluster_script("build-image.sh"))
                .args([target, &image.name()])
                .arg(binaries)
                .arg(archive)
                .run(BUILD_LIMIT)
                .await?;
            Ok(())
        }
    }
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

async fn build_with_docker(
    settings: &Settings,
    target: &str,
    binaries: &Path,
    image: &Image,
    archive: &Path,
) -> Result<()> {
    let binaries = format!("build={}", binaries.display());
    Program::new("docker")
        .args(["build", "--target", target, "--tag", &image.name()])
        .args(["--build-context", &binaries])
        .arg(&settings.repository)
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
