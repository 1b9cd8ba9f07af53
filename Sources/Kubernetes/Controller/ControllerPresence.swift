import ConsulClient
import Logging
import Model

/// Keeps a key locked while a controller leads, so that `consul operator diagnose` can tell when none does.
///
/// Renewing a session writes nothing to Raft. A new leader renews the session of its predecessor, so the key stays locked
/// while the replicas are replaced.
struct ControllerPresence {
  private static let interval = Duration.seconds(5)

  private let path: String
  private let client: ConsulClient

  init(cluster: String, _ placement: Placement, client: ConsulClient) {
    // A session belongs to a server's node, and the servers are in the default partition.
    let partition = placement.home.isDefault ? "" : placement.home.partition + "/"
    path = "/v1/kv/\(ClusterClaim.folder)\(partition)\(cluster)/controller"
    self.client = client.inPartition("")
  }

  /// Runs until the task is cancelled. Nothing else depends on it, because a token for external servers may not allow it.
  func maintain(logger: Logger) async {
    await RetryLoop("show the servers that a controller runs", logger).run(pause: Self.interval) {
      let key = try await client.perform(APIRequest("GET", path), orStatus: 404)
      let holder = key.status == 200 ? try key.json().array?.first?.text("Session") ?? "" : ""
      if !holder.isEmpty, try await client.sessions.renew(holder) { return }
      // Without checks, the session outlasts a restart of its server.
      let settings: Dynamic = ["Name": "Kubernetes controller", "TTL": "30s", "LockDelay": "1ms", "NodeChecks": []]
      let session = try await client.perform(APIRequest("PUT", "/v1/session/create", body: Array(settings.json.utf8)))
      try await client.perform(APIRequest("PUT", path, QueryOptions(), ["acquire": try session.json().text("ID")]))
    }
  }
}
