//! What `kotoba dev` and `kotoba container` share. Both run a whole cluster in one process, and prepare it for its first client.

pub mod founding;
pub mod login;
