import Model
import NIOCore
import ProconsulProxySpec

/// The latest status reports of built-in proxies. They keep no stream open, and report with each request for their
/// snapshot.
struct ProxyReports {
  /// The pending queries that hold up a proxy's configuration at this moment.
  typealias Waits = @Sendable () -> [String]

  /// A proxy polls at least every ten seconds.
  static let lifetime = TimeAmount.seconds(25)
  /// Bounds memory, since unregistered proxies choose their own ids.
  static let countMax = 4096

  /// Includes the service, so that a caller cannot overwrite the report of another service's proxy.
  private struct Key: Hashable {
    let service: ServiceName
    let node: String
    let id: String
  }

  private var entries: [Key: (status: ConnectedProxy, heardAt: NIODeadline, waitsFor: Waits)] = [:]

  var proxies: [ConnectedProxy] {
    entries.values.map { entry in
      var status = entry.status
      status.waitsFor = entry.waitsFor()
      return status
    }
  }

  /// - Returns: whether the proxy had closed parts and has none now, or the reverse.
  mutating func take(_ status: ConnectedProxy, now: NIODeadline, waitsFor: @escaping Waits = { [] }) -> Bool {
    let key = Key(service: ServiceName(status.service, in: status.scope), node: status.node, id: status.id)
    let former = entries[key]?.status
    guard former != nil || entries.count < Self.countMax else { return false }
    var status = status
    status.connectedAt = former?.connectedAt ?? status.connectedAt
    entries[key] = (status, now, waitsFor)
    return status.closed.isEmpty != (former?.closed.isEmpty ?? true)
  }

  mutating func expire(now: NIODeadline) { entries = entries.filter { now - $0.value.heardAt < Self.lifetime } }
}
