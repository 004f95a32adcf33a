//! The command `restore`, which brings one database back into a running cluster.

use k8s_openapi::api::batch::v1::Job;
use kotoba_operator::names::{BACKUP_KEYS, CLIENT_PORT, ClusterName, TLS_VOLUME};
use kotoba_proto::tls::files::MEMBER;
use kube::ResourceExt;

use crate::args::RestoreArgs;
use crate::backups::{READING, job_on_store};
use crate::error::Error;
use crate::job::wait_for;
use crate::resource::Kubernetes;

const RESTORE: &str = "restore";

/// The job continues if this command is interrupted.
pub async fn restore(kubernetes: &Kubernetes, args: RestoreArgs) -> Result<String, Error> {
    let cluster = ClusterName {
        namespace: kubernetes.namespace.clone(),
        name: args.store.cluster.clone(),
    };
    let status = kubernetes.cluster(&cluster.name).await?.status;
    let cluster_id = status.and_then(|status| status.cluster_id);
    let options = [
        ("cluster", Some(cluster.service_address(CLIENT_PORT))),
        ("database", Some(args.database.clone())),
        ("as", args.new_name.clone()),
        ("to", args.to),
        ("of-cluster", cluster_id.filter(|_| args.backup.is_none())),
        ("backup", args.backup),
    ];
    let mut arguments = vec![RESTORE.to_owned()];
    arguments.extend(
        options
            .into_iter()
            .filter_map(|(flag, value)| Some(format!("--{flag}={}", value?))),
    );
    let (mut job, owner) = job_on_store(kubernetes, (&args.store, None), RESTORE, arguments).await?;
    log_in_as_admin(&mut job);
    let job = kubernetes.create(&job).await?.name_any();
    eprintln!(
        "`kubectl logs -f job/{job} -n {}` shows the progress",
        cluster.namespace
    );
    wait_for(kubernetes, &owner, READING, args.store.wait).await?;
    Ok(format!(
        "The database {} is restored.",
        args.new_name.unwrap_or(args.database)
    ))
}

/// The certificate of backups may not create a database, so the job gets that of the members in its place.
fn log_in_as_admin(job: &mut Job) {
    let pod = job.spec.as_mut().and_then(|spec| spec.template.spec.as_mut());
    let volumes = pod.into_iter().flat_map(|pod| pod.volumes.iter_mut().flatten());
    let certificates = volumes.filter(|volume| volume.name == TLS_VOLUME);
    for item in certificates
        .filter_map(|volume| volume.secret.as_mut()?.items.as_mut())
        .flatten()
    {
        if let Some(position) = BACKUP_KEYS.iter().position(|key| *key == item.key) {
            MEMBER[position].clone_into(&mut item.key);
        }
    }
}
