import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// What config entries say of the proxies of a service. Agents ask for it before they register one.
package struct ServiceConfigurationGet: DescribedQuery {
  package static let method = "ConfigEntry.ResolveServiceConfig"
  package var service = ""
  /// The services that the registration makes reachable.
  package var upstreams: [PeeredServiceName] = []
  /// What the registration says of its mode; nil from agents before 1.10, which know no modes.
  package var mode: String?
  /// What the registration says of gateways.
  package var meshGateway = MeshGatewayConfig()

  package init() {}

  package init(_ service: String) {
    self.service = service
    mode = ""
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<ServiceConfiguration> {
    let source = WatchedEntries(state)
    var found = configuration(in: source)
    // Agents without modes expect upstreams in another form, and take none for an answer.
    if mode == nil { found.upstreams = [] }
    return QueryResult(index: state.configEntryIndex, value: found, watch: source.points)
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
    if request.query.service.isEmpty { throw .invalid("Must provide service name") }
    self = request.query
  }

  package typealias Response = ServiceConfigResponse
}

package struct ServiceConfigResponse: WrappedReply, SingleValueReply {
  /// What the raw string holds.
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
    (value, meta) = (content.value, content.meta)
  }

  package static let schema = Schema<ServiceConfigResponse>("structs.ServiceConfigResponse") { $0.embed(\.meta) }
}
