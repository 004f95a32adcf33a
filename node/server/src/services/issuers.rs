//! The issuers of tokens, as an admin lists and changes them.

use std::time::Duration;

use kotoba_proto::error::status;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::issuer_service_server::IssuerService;
use kotoba_proto::v1::{
    self, AwaitKeyRequestRequest, AwaitKeyRequestResponse, GroupRole, ListIssuersRequest, ListIssuersResponse,
    ListedIssuer, RemoveIssuerRequest, RemoveIssuerResponse, SetIssuerKeysRequest, SetIssuerKeysResponse,
    SetIssuerRequest, SetIssuerResponse, SetIssuerWithOptionsRequest, SubjectUser,
};
use kotoba_state::meta::{
    AccessChange, Claims, Issuer, IssuerChange, IssuerOptions, LEVEL_OF_DATABASES, LEVEL_OF_TENANTS, SigningKeys,
};
use tokio::time::timeout;
use tonic::codegen::http::Extensions;
use tonic::{Request, Response, Status};

use super::authorized::{caller_of, refusal_status};
use super::backup::newest_catalogue;
use super::client::{Answer, ClientEndpoint};
use crate::access::table::Need;
use crate::access::{read_fetched_key_set, read_key_set};

/// A call waits so long for a request of keys. A member that stops waits for its calls.
const AWAIT_WITHIN: Duration = Duration::from_secs(2);

#[tonic::async_trait]
impl IssuerService for ClientEndpoint {
    async fn list_issuers(&self, request: Request<ListIssuersRequest>) -> Answer<ListIssuersResponse> {
        let (caller, _) = caller_of(request.extensions())?;
        let mut issuers = newest_catalogue(&*self.member()?).await?.access.issuers;
        issuers.retain(|name, _| caller.may(Need::Admin) || caller.is_issuer(name));
        let issuers = issuers.into_iter().map(listed).collect();
        Ok(Response::new(ListIssuersResponse { issuers }))
    }

    async fn set_issuer(&self, request: Request<SetIssuerRequest>) -> Answer<SetIssuerResponse> {
        let (_, extensions, settings) = request.into_parts();
        self.store_issuer(&extensions, settings, IssuerOptions::default()).await
    }

    async fn set_issuer_with_options(
        &self,
        request: Request<SetIssuerWithOptionsRequest>,
    ) -> Answer<SetIssuerResponse> {
        let (_, extensions, SetIssuerWithOptionsRequest { settings, options }) = request.into_parts();
        let v1::IssuerOptions { user_claim, keys_url } = options.unwrap_or_default();
        let options = IssuerOptions {
            user_claim,
            keys_url,
            key_requests: 0,
        };
        self.store_issuer(&extensions, settings.unwrap_or_default(), options)
            .await
    }

    async fn await_key_request(&self, request: Request<AwaitKeyRequestRequest>) -> Answer<AwaitKeyRequestResponse> {
        let (_, extensions, AwaitKeyRequestRequest { name, seen }) = request.into_parts();
        if name.is_empty() {
            return Err(invalid("the request does not name an issuer".to_owned()));
        }
        let allowed = caller_of(&extensions)?.0.require_issuer(&name);
        allowed.map_err(|refusal| refusal_status(&self.process, &refusal))?;
        let mut catalogues = self.member()?.catalogue.watch();
        let requested = catalogues.wait_for(|catalogue| {
            let issuer = catalogue.access.issuers.get(&name);
            issuer.is_none_or(|issuer| issuer.options.key_requests != seen)
        });
        let is_requested = timeout(AWAIT_WITHIN, requested).await.is_ok_and(|found| found.is_ok());
        Ok(Response::new(AwaitKeyRequestResponse { is_requested }))
    }

    async fn set_issuer_keys(&self, request: Request<SetIssuerKeysRequest>) -> Answer<SetIssuerKeysResponse> {
        let (_, extensions, SetIssuerKeysRequest { name, url, keys }) = request.into_parts();
        let keys = SigningKeys {
            all: read_fetched_key_set(&keys, self.member()?.catalogue.get().level).map_err(invalid)?,
            fetched_ms: Some(jiff::Timestamp::now().as_millisecond().cast_unsigned()),
        };
        let allowed = caller_of(&extensions)?.0.require_issuer(&name);
        allowed.map_err(|refusal| refusal_status(&self.process, &refusal))?;
        if self
            .issuer_named(&name)
            .await?
            .is_none_or(|issuer| issuer.claims.url != url)
        {
            return Err(invalid(
                "there is no issuer with this name and URL: see `kotoba issuer list`".to_owned(),
            ));
        }
        let ids = Vec::from_iter(keys.all.iter().filter_map(|key| key.id.as_deref()));
        let detail = format!("issuer {name} has {} keys, with the ids {ids:?}", keys.all.len());
        self.change_issuer(&extensions, IssuerChange::SetKeys { name, url, keys }, &detail)
            .await?;
        Ok(Response::new(SetIssuerKeysResponse {}))
    }

    async fn remove_issuer(&self, request: Request<RemoveIssuerRequest>) -> Answer<RemoveIssuerResponse> {
        let (_, extensions, RemoveIssuerRequest { name }) = request.into_parts();
        if self.issuer_named(&name).await?.is_some() {
            let detail = format!("issuer {name} is removed");
            self.change_issuer(&extensions, IssuerChange::Remove { name }, &detail)
                .await?;
        }
        Ok(Response::new(RemoveIssuerResponse {}))
    }
}

impl ClientEndpoint {
    async fn store_issuer(
        &self,
        extensions: &Extensions,
        SetIssuerRequest { issuer, keys }: SetIssuerRequest,
        options: IssuerOptions,
    ) -> Answer<SetIssuerResponse> {
        let level = self.member()?.catalogue.get().level;
        let given = issuer.unwrap_or_default();
        let (name, mut issuer) = (given.name.clone(), stored(given).map_err(invalid)?);
        let keys = keys.map(|text| read_key_set(&text, level)).transpose();
        issuer.keys.all = keys.map_err(invalid)?.unwrap_or_default();
        issuer.options.clone_from(&options);
        issuer.check(&name).map_err(invalid)?;
        let Claims { url, audience, .. } = &issuer.claims;
        let mut detail = format!(
            "issuer {name} is {url}, with the audience {audience}, {} new keys, the roles {:?} and the users {:?}",
            issuer.keys.all.len(),
            issuer.roles_of_groups,
            issuer.users_of_subjects
        );
        detail.extend(
            options
                .user_claim
                .iter()
                .map(|claim| format!("; the claim {claim} names the user")),
        );
        detail.extend(options.keys_url.iter().map(|url| format!("; the keys are at {url}")));
        let issuer = Box::new(issuer);
        let change = if options == IssuerOptions::default() {
            IssuerChange::Set { name, issuer }
        } else if level >= LEVEL_OF_TENANTS {
            IssuerChange::SetWithOptions { name, issuer, options }
        } else {
            let message = "an issuer cannot have a claim for the user or an address of its keys until the upgrade is \
                finished: see `kotoba upgrade status`";
            return Err(status(Kind::Refused, message));
        };
        self.change_issuer(extensions, change, &detail).await?;
        Ok(Response::new(SetIssuerResponse {}))
    }

    async fn issuer_named(&self, name: &str) -> Result<Option<Issuer>, Status> {
        Ok(newest_catalogue(&*self.member()?).await?.access.issuers.remove(name))
    }

    async fn change_issuer(&self, extensions: &Extensions, change: IssuerChange, detail: &str) -> Result<(), Status> {
        if self.member()?.catalogue.get().level < LEVEL_OF_DATABASES {
            let message = "issuers cannot be managed until the upgrade is finished: see `kotoba upgrade status`";
            return Err(status(Kind::Refused, message));
        }
        self.change(extensions, AccessChange::Issuer(change), detail).await
    }
}

fn stored(given: v1::Issuer) -> Result<Issuer, String> {
    let mut issuer = Issuer {
        claims: Claims {
            url: given.url,
            audience: given.audience,
            groups: given.groups_claim,
        },
        note: given.note,
        ..Issuer::default()
    };
    for GroupRole { group, role } in given.mappings {
        issuer.roles_of_groups.entry(group).or_default().insert(role);
    }
    for SubjectUser { subject, user } in given.bindings {
        if issuer.users_of_subjects.insert(subject, user).is_some() {
            return Err("a subject can be bound to only one user".to_owned());
        }
    }
    Ok(issuer)
}

fn listed((name, issuer): (String, Issuer)) -> ListedIssuer {
    let mappings = issuer.roles_of_groups.into_iter().flat_map(|(group, roles)| {
        roles.into_iter().map(move |role| GroupRole {
            group: group.clone(),
            role,
        })
    });
    let bindings = issuer
        .users_of_subjects
        .into_iter()
        .map(|(subject, user)| SubjectUser { subject, user });
    let options = v1::IssuerOptions {
        user_claim: issuer.options.user_claim,
        keys_url: issuer.options.keys_url,
    };
    ListedIssuer {
        options: Some(options).filter(|options| *options != v1::IssuerOptions::default()),
        key_requests: issuer.options.key_requests,
        issuer: Some(v1::Issuer {
            name,
            url: issuer.claims.url,
            audience: issuer.claims.audience,
            groups_claim: issuer.claims.groups,
            mappings: mappings.collect(),
            bindings: bindings.collect(),
            note: issuer.note,
        }),
        key_count: issuer.keys.all.len() as u32,
        keys_fetched_ms: issuer.keys.fetched_ms,
    }
}

fn invalid(reason: String) -> Status {
    status(Kind::Invalid, reason)
}
