import Logging
import Model
import NIOCore
import ProconsulAgentConfiguration
import ProconsulGossip
import ProconsulRPC
import ProconsulTelemetry
import Synchronization
import TransportSecurity

/// WAN federation through mesh gateways: connects the WAN pool to the server port and to the gateways.
final class GatewayFederation: GossipTunnel {
  let dialer: GatewayDialer
  /// Of `primary_gateways`.
  let discovery: ServerDiscovery
  private let datacenter: String
  private let primary: String
  private let interval: Duration
  private let pool = Mutex<GossipPool?>(nil)

  /// Nil if the servers of other datacenters are reached directly.
  init?(_ configuration: RuntimeConfiguration, security: TransportSecurity, localAddress: String?) {
    guard configuration.federatesThroughGateways else { return nil }
    datacenter = configuration.datacenter
    primary = configuration.primaryDatacenter.isEmpty ? datacenter : configuration.primaryDatacenter
    dialer = GatewayDialer(primary: primary, security: security, localAddress: localAddress)
    discovery = ServerDiscovery("primary_gateways", configuration.join.primaryGateways)
    interval = max(configuration.join.primaryGatewaysInterval.duration, .seconds(1))
    let name = "\(configuration.nodeName).\(security.serverHostname(datacenter: datacenter))"
    if security.rpcCertificateNames?.cover(name) == false {
      LogOutput.logger("agent").warning(
        "other datacenters will refuse this server: its certificate lacks a name that mesh gateways need",
        metadata: ["name": "\(name)", "remedy": "consul tls cert create -server -node \(configuration.nodeName)"])
    }
  }

  /// What a secondary datacenter joins: any server of the primary. The address is never used (RFC 5737).
  var joinAddresses: [String] { primary == datacenter ? [] : ["*.\(primary)/192.0.2.2"] }

  /// Sets the pool for incoming gossip; nil once it has stopped.
  func serve(_ wan: GossipPool?) { pool.withLock { $0 = wan } }

  /// The handlers for gossip that arrives on the server port; nil while the pool does not run.
  func handlers(of named: WANGossipProtocol, on channel: any Channel) -> [any ChannelHandler]? {
    pool.withLock { $0 }?.handlers(for: named == .packets ? .packets : .stream, on: channel)
  }

  /// The last addresses stay if no query yields any.
  func discoverPrimaryGateways() async {
    let addresses = await discovery.addresses()
    if !addresses.isEmpty { dialer.setPrimaryGateways(addresses) }
  }

  /// Repeats the queries while the primary is out of reach: its gateways may all have been replaced.
  func keepDiscovering() async {
    while discovery.hasQueries, (try? await Task.sleep(for: interval)) != nil {
      if dialer.problems[primary] != nil { await discoverPrimaryGateways() }
    }
  }

  // MARK: GossipTunnel

  func isNeeded(for node: String) -> Bool { WANName(node).map { $0.datacenter != datacenter } ?? false }

  func connect(to node: String, carrying traffic: TunnelTraffic, on loop: any EventLoop) -> EventLoopFuture<any Channel>
  {
    dialer.open((traffic == .packets ? WANGossipProtocol.packets : .stream).rawValue, to: node, on: loop)
  }
}
