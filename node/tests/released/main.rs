//! What released builds left with people goes on working: members of theirs beside members of this build, data that they
//! stored, programs and scripts that were written for them.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod answers;
mod archive;
mod changes;
mod cluster;
mod data;
mod documents;
mod facts;
#[path = "../cluster/graph.rs"]
#[expect(dead_code, reason = "shared with the tests of clusters, which use more of it")]
mod graph;
mod grpc;
mod http;
mod lists;
mod making;
#[path = "../process/member.rs"]
#[expect(dead_code, reason = "shared with the tests of processes, which use more of it")]
mod member;
mod programs;
mod releases;
#[path = "../cluster/request.rs"]
#[expect(dead_code, reason = "shared with the tests of clusters, which use more of it")]
mod request;
mod rolling;
mod scripts;
mod secured;
mod stored;
mod story;
#[path = "../cluster/wait.rs"]
mod wait;
