import Model
import ProconsulKernel

/// Why a command cannot be logged yet, or a server cannot receive the state: some servers are outdated.
struct OutdatedServers: Error, Equatable, CustomStringConvertible {
  /// What they do not support, with an article.
  private var lack: String
  /// The releases that would do.
  private var needed: Set<String>
  var servers: [ServerMember]
  private(set) var remedy = "delete what this release does not support, or upgrade the server"
  /// Where the servers are; nil for this datacenter.
  var place: String?

  /// Nil if all servers support the features.
  init?(_ features: [LogFeature], among servers: [ServerMember]) {
    for feature in features {
      self.servers = servers.filter { !feature.isKnown(to: $0.software) }
      guard !self.servers.isEmpty else { continue }
      lack = feature.name
      needed = Set(self.servers.map { feature.requirement(insteadOf: $0.software) })
      return
    }
    return nil
  }

  /// Nil if the server supports the format, or runs Consul, for which only features count.
  init?(_ format: DataFormat, for server: ServerMember) {
    guard server.software.own != nil, server.software.format < format else { return nil }
    lack = "data format \(format)"
    needed = ["\(Release.product) \(Release.productVersion)"]
    servers = [server]
    remedy = "upgrade the server"
  }

  /// `an intention needs every server to run Consul 1.9.0 or newer; server-2 runs Consul 1.8.7`
  var description: String {
    let subject = place.map { "every server of \($0)" } ?? "every server"
    return "\(lack) needs \(subject) to run \(needed.sorted().joined(separator: " or ")) or newer; \(servers.releases)"
  }
}
