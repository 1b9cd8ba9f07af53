package import Basics
package import Model
import ProconsulMeshRules

/// Where a proxy sends the spans of requests.
package struct ProxyTracing: Record {
  package enum Format: String, FieldChoice {
    case zipkin
    case otlpHTTP = "otlp-http"
    case otlpGRPC = "otlp-grpc"
  }

  package var format = Format.zipkin
  package var url = ""
  /// Sent with each request to the collector.
  package var headers = StringMap()
  /// The CA file for an HTTPS collector, on the proxy's host.
  package var authorities = ""
  /// The fraction of untraced requests that start a trace.
  package var sampleRatio = 1.0

  package init() {}

  package static let schema = Schema<ProxyTracing>("ProxyTracing") {
    $0.field("Format", \.format)
    $0.field("URL", \.url)
    $0.field("Headers", \.headers, .omitEmpty)
    $0.field("Authorities", \.authorities, .omitEmpty)
    $0.field("SampleRatio", \.sampleRatio)
  }

  package var collector: WebAddress? { WebAddress(url) }

  /// The path of the URL, or the format's standard path if it has none.
  package var path: String {
    if format == .otlpGRPC { return "/opentelemetry.proto.collector.trace.v1.TraceService/Export" }
    if let target = collector?.target, target.count > 1 { return target }
    return format == .zipkin ? "/api/v2/spans" : "/v1/traces"
  }

  /// The collector as a cluster; nil if the URL names none.
  package var cluster: ProxyCluster? {
    guard let collector else { return nil }
    let isName = IPAddress(collector.host) == nil
    var cluster = ProxyCluster()
    cluster.name = "consul_trace_collector"
    cluster.role = .local
    cluster.discovery = isName ? .dns : .fixed
    cluster.endpoints = [ProxyEndpoint(collector.host, collector.port)]
    cluster.protocol = (format == .otlpGRPC ? ServiceProtocol.grpc : .http).rawValue
    if collector.isSecure {
      var tls = ClusterTLS()
      tls.serverName = isName ? collector.host : ""
      tls.identities = [collector.host]
      tls.files = TLSFiles()
      tls.files?.authorities = authorities
      cluster.tls = tls
    }
    return cluster
  }
}
