//! The database of a gRPC call, and the restore of one database into a running cluster.

use std::sync::Arc;

use futures::TryStreamExt;
use kotoba_gateway::{DatabaseRestore, Gateway};
use kotoba_proto::calls::DATABASE_KEY;
use kotoba_proto::cluster::RestoreSource;
use kotoba_proto::error::status;
use kotoba_proto::v1::database_service_server::DatabaseService;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{
    ApplyChangesResponse, BeginDatabaseRestoreRequest, BeginDatabaseRestoreResponse, FinishDatabaseRestoreRequest,
    FinishDatabaseRestoreResponse, GetDatabaseRequest, GetDatabaseResponse, RestoreRecordsRequest,
};
use kotoba_state::meta::{Actions, normal_database_name};
use tonic::codegen::http::Extensions;
use tonic::metadata::MetadataMap;
use tonic::{Request, Response, Status, Streaming};

use super::admitted::client_of;
use super::authorized::{caller_of, refusal_status};
use super::backup::newest_catalogue;
use super::changes::status_of;
use super::client::{Answer, ClientEndpoint};
use crate::access::roles_that_read;

/// Returns the name of the database that a call has chosen, or else that of its caller's home database.
pub(super) fn chosen_database(headers: &MetadataMap, extensions: &Extensions) -> Result<String, Status> {
    let named = headers.get(DATABASE_KEY).map(|name| name.to_str()).transpose();
    let named = named.map_err(|_| status(Kind::Invalid, format!("the header {DATABASE_KEY} must be ASCII text")))?;
    Ok(normal_database_name(&caller_of(extensions)?.0.chosen_database(named)))
}

impl ClientEndpoint {
    /// Returns the gateway of a call's database, if its caller may do all of this there.
    pub(super) async fn database(
        &self,
        headers: &MetadataMap,
        extensions: &Extensions,
        needed: Actions,
    ) -> Result<Arc<Gateway>, Status> {
        let name = chosen_database(headers, extensions)?;
        let gateway = self.gateway()?.open_database(&name).await.map_err(status_of)?;
        let allowed = caller_of(extensions)?.0.require_in(&name, needed);
        allowed.map_err(|refusal| refusal_status(&self.process, &refusal))?;
        Ok(gateway)
    }

    /// Refuses a call that reads all databases, if its caller is denied one of them.
    pub(super) fn require_all_databases(&self, extensions: &Extensions) -> Result<(), Status> {
        let allowed = caller_of(extensions)?.0.require_all_databases();
        allowed.map_err(|refusal| refusal_status(&self.process, &refusal))
    }
}

const MAX_LOGGED_SOURCE_BYTES: usize = 512;

#[tonic::async_trait]
impl DatabaseService for ClientEndpoint {
    async fn get_database(&self, request: Request<GetDatabaseRequest>) -> Answer<GetDatabaseResponse> {
        let gateway = self
            .database(request.metadata(), request.extensions(), Actions::READING)
            .await?;
        Ok(Response::new(GetDatabaseResponse {
            name: gateway.database_name().to_owned(),
            number: gateway.database().0,
        }))
    }

    async fn begin_database_restore(
        &self,
        request: Request<BeginDatabaseRestoreRequest>,
    ) -> Answer<BeginDatabaseRestoreResponse> {
        let (_, extensions, request) = request.into_parts();
        let (caller, call) = caller_of(&extensions)?.clone();
        let name = normal_database_name(&request.name);
        if request.accepts_other_source {
            let catalogue = newest_catalogue(&*self.member()?).await?;
            let begun = catalogue
                .databases
                .named(&name)
                .and_then(|(_, row)| row.restore.clone());
            if let Some(other_source) = begun.filter(|begun| *begun != request.source) {
                return Ok(Response::new(BeginDatabaseRestoreResponse {
                    other_source,
                    ..BeginDatabaseRestoreResponse::default()
                }));
            }
        }
        let source = &request.source[..request.source.floor_char_boundary(MAX_LOGGED_SOURCE_BYTES)];
        let detail = format!("a restore from {source} is requested");
        caller.about(&name).audit_change(call.path, &detail);
        let restore = DatabaseRestore {
            name,
            source: request.source,
            rules: request.rules.into(),
            next_sequence: request.next_sequence,
            level: request.level,
        };
        let (number, position) = self
            .gateway()?
            .begin_database_restore(restore)
            .await
            .map_err(status_of)?;
        Ok(Response::new(BeginDatabaseRestoreResponse {
            number,
            position,
            other_source: String::new(),
        }))
    }

    async fn restore_records(
        &self,
        request: Request<Streaming<RestoreRecordsRequest>>,
    ) -> Answer<ApplyChangesResponse> {
        let (gateway, client, mut number) = (self.gateway()?, client_of(request.extensions()), 0);
        let parts = request.into_inner().map_ok(|message| {
            number = message.number;
            message.part
        });
        let batch = self.receive_batch(&gateway, client, parts).await?;
        let target = gateway.restored_database(number).await.map_err(status_of)?;
        let timestamp = target.apply_batch(client, batch).await.map_err(status_of)?.through;
        Ok(Response::new(ApplyChangesResponse { timestamp }))
    }

    async fn finish_database_restore(
        &self,
        request: Request<FinishDatabaseRestoreRequest>,
    ) -> Answer<FinishDatabaseRestoreResponse> {
        let (_, extensions, FinishDatabaseRestoreRequest { number, position }) = request.into_parts();
        let gateway = self.gateway()?;
        let catalogue = newest_catalogue(&*self.member()?).await?;
        if let Some(row) = catalogue.databases.get(number)
            && let Some(source) = row.restore.as_deref().and_then(RestoreSource::parse)
            && source.database != row.name
        {
            gateway
                .copy_denials(&source.database, &row.name)
                .await
                .map_err(status_of)?;
        }
        gateway
            .finish_database_restore(number, position)
            .await
            .map_err(status_of)?;
        let catalogue = self.member()?.catalogue.get();
        let name = catalogue.databases.get(number).map_or("", |row| &row.name);
        let (caller, call) = caller_of(&extensions)?.clone();
        caller.about(name).audit_change(call.path, "the database is restored");
        let reading_roles = roles_that_read(&catalogue, name);
        Ok(Response::new(FinishDatabaseRestoreResponse { reading_roles }))
    }
}
