import NIOCore
import ProconsulTelemetry

/// The connections and calls of one side of gRPC.
package final class GRPCMetrics: Sendable {
  /// The server port.
  package static let agents = GRPCMetrics("grpc.server", type: "internal")
  /// The ports for proxies.
  package static let proxies = GRPCMetrics("grpc.server", type: "external")
  static let client = GRPCMetrics("grpc.client", type: "internal")

  let connections: MetricLevel
  private let streams: MetricLevel
  private let requests: MetricCounter

  private init(_ side: String, type: String) {
    let labels = [MetricLabel("server_type", type)]
    connections = MetricLevel("\(side).connections", opened: "\(side).connection.count", labels)
    streams = MetricLevel("\(side).streams", opened: "\(side).stream.count", labels)
    requests = MetricsRegistry.shared.counter("\(side).request.count", labels)
  }

  func count(call stream: any Channel) {
    requests.increment()
    streams.add(1)
    stream.closeFuture.whenComplete { [streams] _ in streams.add(-1) }
  }
}
