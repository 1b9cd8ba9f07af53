import Basics
import Model
import ProconsulProxySpec

/// The listeners for metrics and exposed paths. One config entry can give them to all proxies, so they yield to every
/// other use of a port, and a proxy starts and is ready without them.
struct AuxiliaryListeners {
  /// Where metrics are served, besides the admin port.
  private(set) var metrics: Set<ListenAddress> = []
  /// Those of metrics and exposed paths.
  private(set) var addresses: Set<ListenAddress> = []
  private(set) var problems: [String] = []

  /// Removes the exposed paths whose port is needed otherwise from the snapshot.
  init(of snapshot: inout ProxySnapshot, beside admin: Set<ListenAddress>) {
    let service = snapshot.clusters.filter { $0.role == .local }.flatMap(\.endpoints).map {
      ListenAddress.tcp($0.address, $0.port)
    }
    var taken = Array(admin) + service + snapshot.listeners.filter { !$0.isExposedPath }.map(\.listenAddress)
    snapshot.listeners.removeAll { $0.isExposedPath && !claim($0.listenAddress, for: "an exposed path", &taken) }

    guard let place = WebAddress("http://" + snapshot.metricsAddress) else { return }
    var wanted = ListenAddress.tcp(place.host, place.port)
    if let own = admin.first(where: wanted.overlaps) {
      // The admin port serves metrics too. Of all addresses of a pod, it lacks only the loopback address.
      let loopback = ListenAddress.tcp("127.0.0.1", place.port)
      if own.isWildcard || own == wanted { return }
      if own != loopback { wanted = loopback }
    }
    if claim(wanted, for: "metrics", &taken) { metrics = [wanted] }
  }

  private mutating func claim(_ address: ListenAddress, for purpose: String, _ taken: inout [ListenAddress]) -> Bool {
    if taken.contains(where: address.overlaps) {
      problems.append("cannot listen on \(address) for \(purpose): the proxy or its service needs the port")
      return false
    }
    taken.append(address)
    addresses.insert(address)
    return true
  }
}

extension ListenAddress {
  fileprivate var isWildcard: Bool {
    guard case .tcp(let host, _) = self else { return false }
    return ["", "0.0.0.0", "::"].contains(host)
  }

  /// Whether only one of the two can be bound.
  fileprivate func overlaps(_ other: ListenAddress) -> Bool {
    guard case .tcp(let host, let port) = self, case .tcp(let otherHost, port) = other else { return false }
    return host == otherHost || isWildcard || other.isWildcard
  }
}
