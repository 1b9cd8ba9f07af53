/// # Server
///
/// One server, assembled from Raft, the store and the subjects. `ServerNode` (`Node/`) executes queries and writes and
/// applies committed commands. While it leads, it runs the subjects' leader tasks (`Leader/`), reconciles the gossip
/// members with the catalog and the Raft configuration (`Cluster/`), and promotes and removes servers (`Autopilot/`).
/// `Snapshots/` saves and restores the state. This module opens no connections: `ProconsulRPC` forwards requests and
/// carries Raft's messages.
