//! Creates the databases that resources name, and drops those whose resource was deleted with the policy `Delete`.

use std::collections::BTreeSet;

use kotoba_proto::v1::{
    self, CreateDatabaseRequest, DropDatabaseRequest, ListedDatabase, NoteDatabaseRequest, SetDatabaseLimitsRequest,
};
use kube::ResourceExt;
use kube::api::{Api, PostParams};
use serde::{Deserialize, Serialize};

use super::cluster::Reached;
use super::kinds::{Listed, Managed, NOT_FOUND};
use super::watched::LastSeen;
use super::{COPYING, NAME_TAKEN, PENDING, Progress, failed};
use crate::apply;
use crate::crd::{DatabasePlacement, DeletionPolicy, KotobaDatabase};
use crate::reconcile::{Error, still_leading};
use crate::refusal::is_namespace_ending;
use crate::status::Verdict;

const CREATED: &str = "Created";
const ADOPTED: &str = "Adopted";
const UNPROCESSABLE: u16 = 422;

/// What the catalogue keeps of the resource that has created a database.
#[derive(Serialize, Deserialize)]
struct Note {
    resource: String,
    /// A KotobaCluster with another uid was created again on the same volumes. Its resources may not have been applied yet.
    cluster_uid: String,
}

impl Note {
    fn of(database: &ListedDatabase) -> Option<Note> {
        serde_json::from_str(&database.note).ok()
    }

    fn text_for(cluster: &Reached<'_>, resource: &KotobaDatabase) -> String {
        let note = Note {
            resource: resource.name_any(),
            cluster_uid: cluster.spec.uid.clone(),
        };
        serde_json::to_string(&note).expect("a note has a JSON form")
    }
}

/// Returns the names of the databases that clients can use afterwards.
pub(super) async fn reconcile(
    cluster: &Reached<'_>,
    resources: &Listed<KotobaDatabase>,
    progress: &mut Progress,
) -> BTreeSet<String> {
    let mut online = BTreeSet::new();
    for database in &cluster.listed.databases {
        let is_dropped = match Note::of(database).filter(|note| !resources.has(&note.resource, &database.name)) {
            Some(note) => {
                let last = cluster
                    .context
                    .watched
                    .databases(&cluster.spec.name)
                    .remove(&note.resource);
                // The event of the deletion is still on its way, and starts another pass.
                !matches!(last, Some(LastSeen::Present { .. }))
                    && progress.note(take_leave(cluster, resources, database, &note, last).await) == Some(true)
            }
            None => false,
        };
        online.extend((database.is_online && !is_dropped).then(|| database.name.clone()));
    }
    for resource in resources.living() {
        let mut listed = cluster.listed.databases.iter();
        let database = listed.find(|database| database.name == resource.target());
        let verdict = progress.judge(keep(cluster, resources, resource, database).await);
        let exists = [CREATED, ADOPTED].contains(&verdict.reason);
        online.extend(exists.then(|| resource.target()));
        let seen_in = cluster
            .status
            .cluster_id
            .as_deref()
            .filter(|_| exists || verdict.reason == COPYING);
        progress.report(cluster.context, resource, verdict, seen_in).await;
    }
    online
}

async fn keep(
    cluster: &Reached<'_>,
    resources: &Listed<KotobaDatabase>,
    resource: &KotobaDatabase,
    database: Option<&ListedDatabase>,
) -> Result<Verdict, Error> {
    let name = &resource.target();
    let note = Note::text_for(cluster, resource);
    let creator = database.and_then(Note::of).map(|note| note.resource);
    if let Some(rival) = resources.rival_of(resource, creator.as_deref()) {
        let message = format!("the KotobaDatabase {rival} has the database {name}: delete one of the two");
        return Ok(Verdict::no(NAME_TAKEN, message));
    }
    let seen_in = resource.status.as_ref().and_then(|status| status.cluster_id.as_ref());
    match database {
        // A copy that has failed may have filled the disks, so it is not made again.
        None if seen_in == cluster.status.cluster_id.as_ref() && resource.spec.copy_of.is_some() => {
            let message = format!(
                "the copy {name} was dropped, by an admin or because its source could not be read: delete this resource and \
                 apply it again to get a new copy"
            );
            return Ok(Verdict::no("Dropped", message));
        }
        // An empty database would hide the loss from applications, and would take the name that a restore needs.
        None if seen_in == cluster.status.cluster_id.as_ref() => {
            let message = format!(
                "the database {name} was dropped: restore it with `kubectl kotoba restore {} --database {name}`, or delete \
                 this resource and apply it again to get an empty database",
                cluster.spec.name.name
            );
            return Ok(Verdict::no("Dropped", message));
        }
        None => {
            if let Some(waiting) = create(cluster, resource, note).await? {
                return Ok(waiting);
            }
        }
        Some(database) if has_other_placement(resource, database) => {
            let message = format!(
                "the database {name} exists with another placement, which cannot be changed: create this resource without \
                 spec.placement, or under another name with spec.copyOf"
            );
            return Ok(Verdict::no("OtherPlacement", message));
        }
        Some(database) if database.is_restoring && database.note == note => {
            return Ok(Verdict::no(COPYING, format!("the database {name} is being copied")));
        }
        Some(database) if database.is_restoring => {
            return Ok(Verdict::no(
                PENDING,
                format!("the database {name} is being restored or copied"),
            ));
        }
        Some(database) if !database.is_online => {
            return Ok(Verdict::no(PENDING, format!("the database {name} is being created")));
        }
        Some(_) if creator != resource.metadata.name => {
            set_limits(cluster, resource, database).await?;
            let message =
                format!("the database {name} is online; this resource has not created it, and will never drop it");
            return Ok(Verdict::yes(ADOPTED, message));
        }
        Some(database) if database.note != note => set_note(cluster, database, note).await?,
        Some(_) => {}
    }
    set_limits(cluster, resource, database).await?;
    let fate = match resource.spec.deletion_policy {
        DeletionPolicy::Retain => "is kept",
        DeletionPolicy::Delete => "is dropped",
    };
    Ok(Verdict::yes(
        CREATED,
        format!("the database {name} is online, and {fate} when this resource is deleted"),
    ))
}

fn has_other_placement(resource: &KotobaDatabase, database: &ListedDatabase) -> bool {
    let placement = resource.spec.placement;
    placement.is_some_and(|wanted| (wanted == DatabasePlacement::Together) != database.is_placed_together)
}

/// Returns why the database is not online yet, if it is a copy.
async fn create(cluster: &Reached<'_>, resource: &KotobaDatabase, note: String) -> Result<Option<Verdict>, Error> {
    let (name, copy_of) = (resource.target(), resource.spec.copy_of.as_ref());
    let source = copy_of.map(|source| source.database.clone());
    let is_online = |name: &String| {
        let mut databases = cluster.listed.databases.iter();
        databases.any(|database| database.name == *name && database.is_online)
    };
    if let Some(source) = source.as_ref().filter(|source| !is_online(source)) {
        let message = format!("the database {source}, which spec.copyOf names, is not online");
        return Ok(Some(Verdict::no(PENDING, message)));
    }
    let copying = source
        .as_ref()
        .map(|_| Verdict::no(COPYING, format!("the database {name} is being copied")));
    still_leading(cluster.context)?;
    let admin = &cluster.context.admin;
    let created = if source.is_none() && resource.spec.placement.is_none() {
        // Members of earlier releases know only this call.
        admin
            .create_database(&cluster.member, CreateDatabaseRequest { name, note })
            .await
    } else {
        let request = v1::CreateDatabaseWithOptionsRequest {
            name,
            note,
            source,
            as_of: copy_of.and_then(|source| source.as_of.clone()),
            placement: resource.spec.placement.map(|placement| placement.word().to_owned()),
        };
        admin.create_database_with_options(&cluster.member, request).await
    };
    created.map_err(failed("create the database"))?;
    Ok(copying)
}

/// `database` is none if this pass has created it.
async fn set_limits(
    cluster: &Reached<'_>,
    resource: &KotobaDatabase,
    database: Option<&ListedDatabase>,
) -> Result<(), Error> {
    let Some(limits) = resource.spec.limits else {
        return Ok(());
    };
    let wanted = v1::DatabaseLimits {
        max_transactions: limits.max_transactions.map(i64::cast_unsigned),
        max_memory_mib: limits.max_memory_mib.map(i64::cast_unsigned),
        transaction_timeout_ms: limits.transaction_timeout_ms.map(i64::cast_unsigned),
        max_entities: limits.max_entities.map(i64::cast_unsigned),
    };
    if wanted == database.and_then(|database| database.limits).unwrap_or_default() {
        return Ok(());
    }
    still_leading(cluster.context)?;
    let request = SetDatabaseLimitsRequest {
        name: resource.target(),
        limits: Some(wanted),
    };
    let set = cluster
        .context
        .admin
        .set_database_limits(&cluster.member, request)
        .await;
    set.map_err(failed("set the limits of the database"))
}

/// Drops the database of a resource that is gone, or else removes its note. Returns whether it was dropped.
async fn take_leave(
    cluster: &Reached<'_>,
    resources: &Listed<KotobaDatabase>,
    database: &ListedDatabase,
    note: &Note,
    last: Option<LastSeen>,
) -> Result<bool, Error> {
    let is_unwanted = matches!(last, Some(LastSeen::Deleted { database: name, .. }) if name == database.name)
        && note.cluster_uid == cluster.spec.uid
        && resources.is_defined
        && resources.items.iter().all(|other| other.target() != database.name);
    if !is_unwanted || !could_be_created(cluster).await? {
        return set_note(cluster, database, String::new()).await.map(|()| false);
    }
    still_leading(cluster.context)?;
    let request = DropDatabaseRequest {
        number: database.number,
    };
    let dropped = cluster.context.admin.drop_database(&cluster.member, request).await;
    dropped.map_err(failed(format!("drop the database {}", database.name)))?;
    tracing::info!(
        namespace = cluster.spec.name.namespace,
        name = cluster.spec.name.name,
        database = database.name,
        "the database is dropped, because its resource was deleted"
    );
    Ok(true)
}

async fn set_note(cluster: &Reached<'_>, database: &ListedDatabase, note: String) -> Result<(), Error> {
    still_leading(cluster.context)?;
    let number = database.number;
    let noted = cluster
        .context
        .admin
        .note_database(&cluster.member, NoteDatabaseRequest { number, note })
        .await;
    noted.map_err(failed(format!("note the resource of the database {}", database.name)))
}

/// Returns false while the namespace or the CRD is being deleted, which deletes all resources too.
///
/// A dry run shows both without rights outside the namespace. The API server checks them before it validates an object, and
/// this one is invalid, so no quota or policy has a say.
async fn could_be_created(cluster: &Reached<'_>) -> Result<bool, Error> {
    let api: Api<KotobaDatabase> = Api::namespaced(cluster.context.client.clone(), &cluster.spec.name.namespace);
    let dry_run = PostParams {
        dry_run: true,
        field_manager: None,
    };
    let invalid = KotobaDatabase::new("dry-run", Default::default());
    match api.create(&dry_run, &invalid).await {
        Ok(_) => Ok(true),
        Err(kube::Error::Api(status)) if status.code == UNPROCESSABLE => Ok(true),
        Err(kube::Error::Api(status))
            if status.code == NOT_FOUND || status.message.contains("definition is terminating") =>
        {
            Ok(false)
        }
        Err(error) if is_namespace_ending(&error) => Ok(false),
        Err(source) => {
            let kind = "KotobaDatabase".to_owned();
            let name = invalid.name_any();
            Err(apply::Error::Object { kind, name, source }.into())
        }
    }
}
