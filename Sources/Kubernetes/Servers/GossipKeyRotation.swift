import ConsulClient
import Logging
import Model

/// Replaces the gossip key of all agents with the key that an operator has put into the Secret as `next`.
///
/// The Secret records the progress, so the companion of any leader can continue the rotation. `next` is installed, made
/// primary, and becomes the Secret's key. The old key is kept as `previous` until it is removed.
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
    // A server that is offline would miss the new key, and could not rejoin.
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
