package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// The central configuration for the proxies of a service. Agents request it before they register a proxy.
package struct ServiceConfigurationGet: DescribedQuery, NamespacedQuery {
  package static let method = "ConfigEntry.ResolveServiceConfig"
  package var service = ""
  /// The upstreams of the registration.
  package var upstreams: [PeeredServiceName] = []
  /// The registration's proxy mode; nil from agents before 1.10, which have no modes.
  package var mode: String?
  /// The registration's mesh gateway mode.
  package var meshGateway = MeshGatewayConfig()

  package init() {}

  package init(_ service: String) {
    self.service = service
    mode = ""
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<ServiceConfiguration> {
    let source = WatchedEntries(state)
    var found = configuration(in: source)
    // Agents without proxy modes expect upstreams in another format, but accept a response without any.
    if mode == nil { found.upstreams = [] }
    return QueryResult(index: source.index, value: found, watch: source.points)
  }

  func configuration(in source: WatchedEntries) -> ServiceConfiguration {
    let registered = ProxyOverrides(mode: mode ?? "", meshGateway: meshGateway)
    return ServiceConfigurationResolver(service, registered, in: source).configuration(upstreams: upstreams)
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(service) }
  package func limit(_ reply: inout ServiceConfiguration, to reader: Reader) -> Bool { false }

  package static let arguments = describe("structs.ServiceConfigRequest") {
    $0.field("Name", \.query.service)
    $0.field("MeshGateway", \.query.meshGateway)
    $0.field("Mode", \.query.mode)
    $0.field("UpstreamServiceNames", \.query.upstreams)
  }

  package init(request: ReadArguments<ServiceConfigurationGet>) throws(ServerError) {
    if request.query.service.isEmpty { throw .invalid("the request has no service name") }
    self = request.query
  }

  package typealias Response = ServiceConfigResponse
}

package struct ServiceConfigResponse: WrappedReply, SingleValueReply {
  /// The content of the raw string.
  private struct Content: Record {
    var value = ServiceConfiguration()
    var meta = RPCQueryMeta()

    static let schema = Schema<Content>("structs.ServiceConfigResponse") {
      $0.embed(\.value)
      $0.embed(\.meta)
    }
  }

  package var value = ServiceConfiguration()
  package var meta = RPCQueryMeta()

  package init() {}
  package init(_ value: ServiceConfiguration) { self.value = value }

  package func encodeContent(_ writer: inout MessagePackWriter) { Content(value: value, meta: meta).encode(&writer) }

  package init(content reader: inout MessagePackReader) throws(MessagePackError) {
    let content = try Content(from: &reader)
    value = content.value
    meta = content.meta
  }

  package static let schema = Schema<ServiceConfigResponse>("structs.ServiceConfigResponse") { $0.embed(\.meta) }
}
