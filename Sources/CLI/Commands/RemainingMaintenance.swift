import ConsulClient
import Model

extension Invocation {
  enum MaintenanceKind { case agent, central }

  /// Warns if a node or instance is still in the other kind of maintenance, after one kind has ended. The maintenance has
  /// ended either way, so a failure to find out is not an error.
  ///
  /// - Parameters:
  ///   - node: nil for the agent's own node.
  ///   - serviceID: empty for the whole node.
  func warnOfMaintenance(_ kind: MaintenanceKind, node: String?, serviceID: String) async {
    func read(_ path: String) async -> Dynamic? {
      var request = APIRequest("GET", path)
      request.add("stale")
      request.timeout = .seconds(2)
      return try? await quietClient().perform(request).json()
    }
    var name = node
    if name == nil { name = await read("/v1/agent/self")?["Config"]?["NodeName"]?.string }
    guard let name, let checks = await read("/v1/health/node/\(name)")?.array else { return }
    let present = Set(checks.compactMap { $0["CheckID"]?.string })
    for id in serviceID.isEmpty ? [""] : ["", serviceID] {
      let ofAgent = id.isEmpty ? CheckID.nodeMaintenance : CheckID.serviceMaintenancePrefix + id
      guard present.contains(kind == .agent ? ofAgent : CheckID.centralMaintenance(of: id)) else { continue }
      let subject = id.isEmpty ? "Node \(name)" : "Instance \(id)"
      let flag = id.isEmpty ? "" : " -service=\(id)"
      console.warn(
        kind == .agent
          ? "\(subject) is still in its agent's maintenance. To end it, run \"consul maint -disable\(flag)\" on \(name)"
          : "\(subject) is still in central maintenance. To end it, run \"consul catalog maint -disable -node=\(name)\(flag)\""
      )
    }
  }
}
