import Model
import Testing

@testable import ProconsulDataPlane
@testable import ProconsulProxySpec

struct AuxiliaryListenerTests {
  private static let admin: Set<ProconsulDataPlane.ListenAddress> = [.tcp("10.1.0.7", 20200)]

  private var sidecar: ProxySnapshot {
    var service = ProxyCluster()
    service.role = .local
    service.endpoints = [ProxyEndpoint("127.0.0.1", 8080)]
    var snapshot = ProxySnapshot()
    snapshot.clusters = [service]
    snapshot.listeners = [ProxyListener("public_listener", "0.0.0.0", 20000, .inbound)]
    return snapshot
  }

  @Test(arguments: [
    ("0.0.0.0:9102", ["0.0.0.0:9102"], 0), ("0.0.0.0:20200", ["127.0.0.1:20200"], 0), ("10.1.0.7:20200", [], 0),
    ("0.0.0.0:20000", [], 1), ("10.1.0.7:20000", [], 1), ("0.0.0.0:8080", [], 1),
    ("10.1.0.7:8080", ["10.1.0.7:8080"], 0),
  ])
  func `Metrics take no port that is needed otherwise`(wanted: String, served: [String], problems: Int) {
    var snapshot = sidecar
    snapshot.metricsAddress = wanted
    let listeners = AuxiliaryListeners(of: &snapshot, beside: Self.admin)
    #expect(listeners.metrics.map(\.description) == served)
    #expect(listeners.problems.count == problems)
  }

  @Test func `Neither do exposed paths`() {
    var snapshot = sidecar
    snapshot.listeners += [20000, 20200, 8080, 21500].map { ProxyListener("exposed_path_m", "0.0.0.0", $0, .inbound) }
    let listeners = AuxiliaryListeners(of: &snapshot, beside: Self.admin)
    #expect(snapshot.listeners.map(\.port) == [20000, 21500])
    #expect(listeners.addresses == [.tcp("0.0.0.0", 21500)])
  }
}
