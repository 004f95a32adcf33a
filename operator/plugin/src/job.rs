//! Follows the jobs that the plugin itself creates. A label tells them from the operator's jobs, and from each other.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::Pod;
use kotoba_operator::crd::BackupReport;
use kotoba_operator::names::{CONTAINER, OWNER_LABEL};
use kotoba_operator::observe::{Run, read_jobs};
use kube::ResourceExt;
use kube::api::{DeleteParams, ListParams, LogParams};

use crate::args::WaitArgs;
use crate::error::Error;
use crate::resource::{Kubernetes, Object};
use crate::wait::{Seen, until};

/// Waits for the job of an owner, and returns its report if it has one. `work` says what the job does.
pub async fn wait_for(
    kubernetes: &Kubernetes,
    owner: &str,
    work: &str,
    wait: WaitArgs,
) -> Result<Option<BackupReport>, Error> {
    until(wait, async || {
        let jobs = read_jobs(&kubernetes.client, &kubernetes.namespace, owner).await;
        match jobs.map_err(Box::new)?.pop().ok_or_else(deleted)?.run {
            Run::Succeeded(report) => Ok(Seen::Done(report)),
            Run::Running(None) => Ok(Seen::Waiting(work.to_owned())),
            Run::Stuck(cause) => Ok(Seen::Waiting(cause)),
            Run::Running(Some(cause)) | Run::Failed(cause) => Err(Error::Failed(cause)),
        }
    })
    .await
}

/// Returns what the job of an owner has printed.
pub async fn log(kubernetes: &Kubernetes, owner: &str) -> Result<String, Error> {
    let pod = kubernetes
        .list::<Pod>(&selector(owner))
        .await?
        .pop()
        .ok_or_else(deleted)?;
    let params = LogParams {
        container: Some(CONTAINER.to_owned()),
        ..LogParams::default()
    };
    let log = kubernetes.api::<Pod>().logs(&pod.name_any(), &params).await;
    log.map_err(Error::api::<Pod>("read the logs of"))
}

pub async fn exists(kubernetes: &Kubernetes, owner: &str) -> Result<bool, Error> {
    Ok(!kubernetes.list::<Job>(&selector(owner)).await?.is_empty())
}

/// Deletes the objects of one kind that an owner has, with the objects that depend on them.
pub async fn delete_all<K: Object>(kubernetes: &Kubernetes, owner: &str) -> Result<(), Error> {
    let (api, wanted) = (kubernetes.api::<K>(), ListParams::default().labels(&selector(owner)));
    let deleted = api.delete_collection(&DeleteParams::background(), &wanted).await;
    deleted.map(drop).map_err(Error::api::<K>("delete"))
}

fn selector(owner: &str) -> String {
    format!("{OWNER_LABEL}={owner}")
}

fn deleted() -> Error {
    Error::Failed("the job was deleted".to_owned())
}
