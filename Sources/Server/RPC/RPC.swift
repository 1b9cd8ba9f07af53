/// # RPC
///
/// The traffic between agents on the server port: accepting and securing connections (`Connection/`), serving and
/// calling RPC methods (`Service/`, `Client/`), Raft's transport (`Raft/`), snapshot transfers (`Snapshots/`) and event
/// streams (`Streaming/`). `ClusterBackend` (`Routing/`) decides which server executes a request. The subjects supply
/// their queries and writes, and `ProconsulRPCFraming` the framing.
