//! The image of a cluster's pods and jobs. No pod gets an image that is known not to start on its disk.

use crate::observe::Observed;
use crate::validate::ValidatedCluster;

/// The last part of the repository under which releases are published. The tags of other images may mean anything.
const PUBLISHED_NAME: &str = "kotoba";
/// The former releases, each with the highest format level that it reads.
const LEVELS: [(&str, i64); 5] = [("0.1.0", 0), ("0.2.0", 1), ("0.3.0", 2), ("0.4.0", 3), ("0.5.0", 4)];

/// Returns the wanted image, or the present one if the wanted one is too old for the disks.
pub(super) fn of_pods<'a>(cluster: &'a ValidatedCluster, observed: &'a Observed) -> &'a str {
    let image = wanted(cluster, observed);
    if !is_too_old(image, observed) {
        return image;
    }
    let of_set = observed.stateful_set.as_ref().and_then(|set| set.image.as_deref());
    let mut present = of_set.into_iter().chain(of_serving_pods(observed));
    present.find(|image| !is_too_old(image, observed)).unwrap_or(image)
}

/// Returns why the pods do not get the wanted image, and what to do.
pub fn refusal(cluster: &ValidatedCluster, observed: &Observed) -> Option<String> {
    let image = wanted(cluster, observed);
    let (readable, written) = readable_level(image).zip(written_level(observed))?;
    is_too_old(image, observed).then(|| {
        format!(
            "the image {image} reads format levels up to {readable}, and the disks have level {written}, so it would not start: \
             set spec.image to the release that the members have run"
        )
    })
}

/// Returns the image of the spec, or else the default that was recorded when the operator first saw the cluster. So an operator
/// with another default restarts no pod. The running image is only the last choice, because an earlier spec may have named it.
fn wanted<'a>(cluster: &'a ValidatedCluster, observed: &'a Observed) -> &'a str {
    let running = || observed.stateful_set.as_ref()?.image.as_deref();
    let noted = observed.recorded.default_image.as_deref();
    let unnamed = noted.or_else(running).filter(|_| !cluster.image_is_named);
    unnamed.unwrap_or(&cluster.image)
}

/// An image that serves is not too old, whatever its tag says.
fn is_too_old(image: &str, observed: &Observed) -> bool {
    let levels = readable_level(image).zip(written_level(observed));
    levels.is_some_and(|(readable, written)| readable < written)
        && of_serving_pods(observed).all(|serving| serving != image)
}

fn of_serving_pods(observed: &Observed) -> impl Iterator<Item = &str> {
    let pods = observed.slots.values().filter_map(|slot| slot.pod.as_ref());
    pods.filter(|pod| pod.ready)
        .filter_map(|pod| Some(pod.recipe.as_ref()?.image.as_str()))
}

fn written_level(observed: &Observed) -> Option<i64> {
    let catalogue = observed.database.catalogue();
    let told = catalogue.and_then(|catalogue| catalogue.upgrade.as_ref());
    Some(told.or(observed.recorded.upgrade.as_ref())?.level)
}

/// Returns none unless the image is named like a former release.
fn readable_level(image: &str) -> Option<i64> {
    let without_digest = image.split('@').next()?;
    let (name, tag) = without_digest.rsplit('/').next()?.split_once(':')?;
    let (_, level) = LEVELS.into_iter().find(|(release, _)| *release == tag)?;
    (name == PUBLISHED_NAME).then_some(level)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_name_of_a_release_tells_its_level() {
        for (image, level) in [
            ("kotoba:0.5.0", Some(4)),
            ("registry.test:5000/graphs/kotoba:0.3.0@sha256:00", Some(2)),
            ("registry.test:5000/kotoba", None),
            ("kotoba@sha256:00", None),
            ("kotoba:latest", None),
            ("our-graph:0.1.0", None),
        ] {
            assert_eq!(readable_level(image), level, "{image}");
        }
    }
}
