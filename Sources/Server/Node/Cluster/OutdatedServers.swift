import ProconsulKernel

/// Why a command cannot be logged yet: some servers are outdated.
struct OutdatedServers: Error, Equatable, CustomStringConvertible {
  var feature: LogFeature
  var servers: [ServerMember]
  /// Where the servers are; nil for this datacenter.
  var place: String?

  /// Nil if all servers support the features.
  init?(_ features: [LogFeature], among servers: [ServerMember]) {
    for feature in features {
      let outdated = servers.filter { !feature.isKnown(to: $0.software) }
      guard !outdated.isEmpty else { continue }
      self.feature = feature
      self.servers = outdated
      return
    }
    return nil
  }

  /// `an intention needs every server to run 1.9.0 or newer; server-2 runs 1.8.7`
  var description: String {
    let needed = Set(servers.map { feature.requirement(insteadOf: $0.software) }).sorted().joined(separator: " or ")
    let found = servers.map { "\($0.name) runs \($0.software)" }.joined(separator: ", ")
    let subject = place.map { "every server of \($0)" } ?? "every server"
    return "\(feature.name) needs \(subject) to run \(needed) or newer; \(found)"
  }
}
