import Model
import ProconsulProxySpec

/// What a running proxy of either kind reports on its admin port.
protocol ProxyFacts {
  /// The subject of a sentence.
  static var name: String { get }

  /// The service that the proxy represents.
  var service: String? { get }
  /// The services that can be reached, in the order of the listeners.
  var upstreams: [EnvoyReport.Upstream] { get }
  var rejectedConfigurations: Int64 { get }
  /// Why configurations were rejected.
  var refusals: [String] { get }
  var connectFailures: Int64 { get }

  func hasCluster(_ name: String) -> Bool
  /// Whether a cluster, or one of its failover clusters, has a healthy endpoint.
  func hasHealthyEndpoints(_ name: String) -> Bool
  /// The serial numbers of the CA and leaf certificates that are not valid at `time`.
  func invalidCertificates(at time: Timestamp) -> [String]
}

extension EnvoyReport: ProxyFacts {
  static let name = "Envoy"

  var rejectedConfigurations: Int64 { count("update_rejected") }
  var connectFailures: Int64 { count("upstream_cx_connect_fail") }
}

struct BuiltInProxyReport: ProxyFacts {
  static let name = "The built-in proxy"

  let condition: ProxyCondition

  var service: String? { condition.service }
  var rejectedConfigurations: Int64 { Int64(condition.closedParts) }
  var refusals: [String] {
    ["The proxy has closed these parts of its configuration, because it cannot enforce them; its log has the reasons"]
  }
  var connectFailures: Int64 { Int64(condition.connectFailures) }

  var upstreams: [EnvoyReport.Upstream] {
    condition.upstreams.map {
      EnvoyReport.Upstream(name: $0.name, addresses: $0.addresses, clusters: $0.clusters, hasRoutes: $0.hasRoutes)
    }
  }

  func hasCluster(_ name: String) -> Bool { condition.clusters.contains(name) }
  func hasHealthyEndpoints(_ name: String) -> Bool { condition.healthyClusters.contains(name) }

  func invalidCertificates(at time: Timestamp) -> [String] {
    condition.certificates.filter { time < $0.validFrom || $0.validUntil < time }.map(\.serial)
  }
}
