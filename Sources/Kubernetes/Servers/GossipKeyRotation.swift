import ConsulClient
import Logging
import Model

/// Replaces the gossip key of all agents with the one that an operator has put into its Secret as `next`.
///
/// The Secret records how far that is, so any leader's companion goes on with it: `next` is installed and used, and becomes the
/// key; the former key is `previous` until it is removed.
struct GossipKeyRotation: Sendable {
  let secrets: ServerSecrets
  let client: ConsulClient

  @Sendable func advance() async throws {
    let secret = secrets.secret("gossip-encryption-key")
    let name = secrets.key(in: "gossip-encryption-key", usually: "key")
    let values = try await secret.values().mapValues(\.trimmed)
    let previous = values["previous", default: ""]
    let next = values["next", default: ""]
    if previous.isEmpty, next.isEmpty { return }
    // A server that is away would miss the key, and could not come back.
    guard try await client.perform(APIRequest("GET", "/v1/operator/autopilot/health"), orStatus: 429).status == 200
    else {
      throw ObjectProblem("not all servers are healthy")
    }
    guard previous.isEmpty else {
      if previous != values[name] { try await client.operator.changeKeyring("DELETE", key: previous) }
      try await secret.values { _ in ["previous": ""] }
      return secrets.logger.info("rotated the gossip key")
    }
    for method in ["POST", "PUT"] { try await client.operator.changeKeyring(method, key: next) }
    try await secret.values { present in
      [
        name: next, "previous": present[name, default: ""],
        "next": present["next"]?.trimmed == next ? "" : present["next", default: ""],
      ]
    }
  }
}
