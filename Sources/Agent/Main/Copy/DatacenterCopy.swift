import Logging
package import Model
import NIOCore
import NIOPosix
import ProconsulACL
import ProconsulAgentConfiguration
import ProconsulAuthorization
import ProconsulCA
package import ProconsulDNS
import ProconsulHTTPAPI
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes
import ProconsulServer
package import ProconsulStore
import ProconsulTelemetry

/// The state of a snapshot behind the HTTP API and DNS, on loopback. It has no gossip, checks, data directory or
/// recursors, so it neither writes a file nor contacts anything. It has nothing to clean up, and ends with the process.
package final class DatacenterCopy: Sendable {
  package static let host = "127.0.0.1"
  /// DNS needs one port that is free for both TCP and UDP, which the kernel cannot choose. These lie below its own range.
  private static let dnsPorts = 20_000..<30_000

  package let httpPort: Int
  package let dnsSettings: DNSSettings
  private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  private let logger = LogOutput.logger("copy")
  private let server: FrozenServer
  /// Has no sockets.
  private let resolver: DNSServer

  /// - Parameter debugConfig: the options of the agent to imitate, from its `GET /v1/agent/self`.
  package init(_ state: RestoredState, index: UInt64, tokens: [ACLToken], like debugConfig: Dynamic) async throws {
    let configuration = try RuntimeConfiguration(answeringLike: debugConfig)
    let name = configuration.nodeName
    let member = ClusterMember(name: name, address: Self.host, port: configuration.ports.server, tags: [:])
    var settings = ServerNode.Settings(datacenter: configuration.datacenter, member: member, logger: logger)
    settings.accessControl = AccessControlSettings(configuration, dataDirectory: nil)
    settings.authority = AuthoritySettings()
    settings.allowsIntentionsByDefault = configuration.allowsIntentionsByDefault
    server = try FrozenServer(state, index: index, tokens: tokens, settings: settings, on: group.next())
    var httpSettings = HTTPSettings(configuration)
    httpSettings.prettyByDefault = false
    let http = try await HTTPServer(
      storedIn: server, resolver: server.access ?? OpenResolver(), nodeName: name, settings: httpSettings,
      group: group, logger: logger
    ).start([HTTPListener(.tcp(host: Self.host, port: 0))])
    httpPort = http.addresses.first?.port ?? 0
    dnsSettings = DNSSettings(configuration)
    resolver = try DNSServer(
      settings: dnsSettings, addresses: [], catalog: BackendCatalog(backend: server, nodeName: name), group: group,
      logger: logger)
    try await resolver.start()
  }

  /// The response that a client would get over TCP from an agent with this token.
  package func answer(_ question: DNSQuestion, token: String) async -> DNSMessage? {
    let query = DNSQuery(id: 0, flags: .recursionDesired, question: question).encoded()
    return await withCheckedContinuation { [resolver, loop = group.next()] continuation in
      loop.execute {
        resolver.answer(query, isDatagram: false, from: nil, token: token, on: loop) { response in
          continuation.resume(returning: response.flatMap { try? DNSMessage($0) })
        }
      }
    }
  }

  /// Opens a DNS port, whose lookups use `token`, and returns its number.
  package func listenForDNS(token: String) async throws -> Int {
    let catalog = BackendCatalog(backend: server, nodeName: dnsSettings.nodeName, token: { token })
    var attemptsLeft = 20
    while true {
      let port = Int.random(in: Self.dnsPorts)
      let listener = try DNSServer(
        settings: dnsSettings, addresses: [Self.host], port: port, catalog: catalog, group: group, logger: logger)
      do {
        try await listener.start()
        return port
      } catch  where attemptsLeft > 0 {
        attemptsLeft -= 1
      }
    }
  }
}
