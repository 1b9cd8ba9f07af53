import ProconsulGRPC
import ProconsulTelemetry
import Synchronization

/// Balances the streams of catalog-registered proxies, which any server can serve, across the servers.
final class ServerShare: Sendable {
  /// Makes Envoy try another server.
  static let exceeded = GRPCStatus(
    .resourceExhausted, "this server has too many xDS streams open")

  private struct State {
    var streams: [ObjectIdentifier: ProxyStream] = [:]
    var limit = Int.max
  }

  private let state = Mutex(State())

  /// Below this many streams, rebalancing is not worth the reconnections.
  private static let limitMin = 16

  /// The stream limit per server: its share if half a server were missing. This leaves headroom for proxies that
  /// register or reconnect between two counts, and still gives a newly started server about half of its share.
  static func limit(proxies: Int, servers: Int) -> Int {
    guard servers > 1 else { return .max }
    return max(Int((Double(proxies) / (Double(servers) - 0.5)).rounded(.up)), limitMin)
  }

  /// - Returns: whether the server accepts the stream.
  func add(_ stream: ProxyStream) -> Bool {
    state.withLock { state in
      guard state.streams.count < state.limit else { return false }
      state.streams[ObjectIdentifier(stream)] = stream
      return true
    }
  }

  func remove(_ stream: ProxyStream) { state.withLock { $0.streams[ObjectIdentifier(stream)] = nil } }

  /// Updates the limit.
  ///
  /// - Returns: the streams to drain now: 1 % at a time, so that the other servers are not overwhelmed.
  func update(proxies: Int, servers: Int) -> [ProxyStream] {
    let limit = Self.limit(proxies: proxies, servers: servers)
    ControlPlaneMetrics.streamsMax.set(limit == .max ? 0 : Double(limit))
    return state.withLock { state in
      state.limit = limit
      let excess = state.streams.count - min(limit, state.streams.count)
      return Array(state.streams.values.prefix(min(excess, max(state.streams.count / 100, 1))))
    }
  }
}
