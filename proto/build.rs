//! Compiles the .proto files with protox, so that no protoc is needed.

use std::fs;
use std::path::PathBuf;

use prost::Message;
use tonic_prost_build::{Builder, configure};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let files = [
        "client",
        "admin",
        "peer",
        "calls",
        "backup",
        "changes",
        "access",
        "databases",
        "issuers",
        "resources",
    ]
    .map(|name| format!("proto/kotoba/v1/{name}.proto"));
    println!("cargo:rerun-if-changed=proto");
    let mut descriptors = protox::compile(files, ["proto"])?;
    let out = PathBuf::from(std::env::var("OUT_DIR")?);
    fs::write(out.join("descriptors.bin"), descriptors.encode_to_vec())?;
    plain().compile_fds(descriptors.clone())?;

    // Once more the client port's service alone, with the messages from above but for one: src/encoded.rs.
    for file in &mut descriptors.file {
        file.service.retain(|service| service.name() == "ClusterService");
    }
    fs::create_dir_all(out.join("encoded"))?;
    plain()
        .out_dir(out.join("encoded"))
        .build_client(false)
        .extern_path(".kotoba.v1", "crate::v1")
        .extern_path(
            ".kotoba.v1.ExecuteQueryResponse",
            "crate::encoded::ExecuteQueryResponse",
        )
        .compile_fds(descriptors)?;
    Ok(())
}

fn plain() -> Builder {
    // It holds a password.
    configure()
        .btree_map(".")
        .bytes(".")
        .skip_debug([".kotoba.v1.SetUserRequest", ".kotoba.v1.SetManagedUserRequest"])
}
