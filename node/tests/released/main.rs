//! What released builds left with people goes on working: members of theirs beside members of this build, data that they
//! stored, programs and scripts that were written for them.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod answers;
mod archive;
mod blocks;
mod changes;
mod clients;
mod cluster;
mod data;
mod documents;
mod facts;
mod grpc;
mod http;
mod lists;
mod making;
mod programs;
mod releases;
mod rolling;
mod scripts;
mod secured;
mod shop;
mod stopped;
mod stored;
mod story;
mod upgrade;
