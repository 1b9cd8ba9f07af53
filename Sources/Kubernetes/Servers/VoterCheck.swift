import Basics
import ConsulClient
import Model

/// A rolling update takes down the next server as soon as this one is ready, so this one must count for the quorum first.
enum VoterCheck {
  static func require(node: String, _ client: ConsulClient) async throws {
    let health = try await client.perform(APIRequest("GET", "/v1/operator/autopilot/health"), orStatus: 429).json()
    let address = try await client.agent.describe().member("Member").text("Addr")
    guard isHealthyVoter(node, at: address, in: health) else {
      throw ObjectProblem("the leader does not count it as a healthy voter yet")
    }
  }

  /// - Parameter address: this pod's address. Autopilot may still list the previous pod, which had the same name, as
  ///   healthy.
  static func isHealthyVoter(_ node: String, at address: String, in health: Dynamic) -> Bool {
    guard let server = health.items("Servers").first(where: { $0.text("Name") == node }) else { return false }
    return server["Voter"] == true && server["Healthy"] == true && HostAndPort(server.text("Address"))?.host == address
  }
}
