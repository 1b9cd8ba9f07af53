package import Model
package import ProconsulAuthorization
import ProconsulCA
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// The compiled discovery chain of a service.
package struct DiscoveryChainGet: CacheableQuery, DescribedQuery, NamespacedQuery {
  package typealias Reply = Result<CompiledDiscoveryChain, ServerError>
  package static let method = "DiscoveryChain.Get"
  package static var needsMesh: Bool { true }
  package var service = ""
  /// The datacenter to evaluate the chain in; "" for the request's own.
  package var evaluateIn = ""
  package var overrides = DiscoveryChainOverrides()
  private var datacenter = ""
  // Consul's agents send these fields. The namespace of the call is used instead.
  private var namespace = ""
  private var partition = ""

  package init() {}

  package init(_ service: String, evaluateIn: String = "", overrides: DiscoveryChainOverrides = .init()) {
    self.service = service
    self.evaluateIn = evaluateIn
    self.overrides = overrides
  }

  package func with(_ server: ServerContext) -> DiscoveryChainGet {
    var query = self
    query.datacenter = server.datacenter
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Result<CompiledDiscoveryChain, ServerError>> {
    // Server names end in the trust domain, which a new datacenter learns with its first roots.
    let roots = state.read(in: .default, ConnectCARoots().evaluate)
    let compiler = DiscoveryChainCompiler(
      datacenter: evaluateIn.isEmpty ? datacenter : evaluateIn,
      trustDomain: roots.value.trustDomain, overrides: overrides)
    let source = WatchedEntries(state)
    let addresses = state.virtualIPs(of: service)
    let ports = state.portVirtualIPs(of: service)
    let compiled: Result<CompiledDiscoveryChain, ServerError>
    do throws(DiscoveryChainError) {
      var chain = try compiler.compile(service, in: source)
      if let found = addresses.value {
        chain.autoVirtualIPs = DiscoveryVirtualIPs(found.assigned)
        chain.portVirtualIPs = ports.value
        chain.manualVirtualIPs = DiscoveryVirtualIPs(found.manual)
      }
      compiled = .success(chain)
    } catch {
      compiled = .failure(.invalid(error.description))
    }
    return QueryResult(
      index: max(source.index, roots.index, addresses.index), value: compiled,
      watch: source.points + addresses.watch + roots.watch)
  }

  package func isExported(to partition: String, by state: StateSnapshot) -> Bool? {
    state.partitions(importing: service).contains(partition)
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(service) }
  package func limit(_ reply: inout Reply, to reader: Reader) -> Bool { false }

  package static func == (a: DiscoveryChainGet, b: DiscoveryChainGet) -> Bool {
    a.service == b.service && a.evaluateIn == b.evaluateIn && a.overrides == b.overrides
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(service)
    hasher.combine(evaluateIn)
    hasher.combine(overrides.protocol)
  }

  package static let arguments = describe("structs.DiscoveryChainRequest") {
    $0.field("Name", \.query.service)
    $0.field("EvaluateInDatacenter", \.query.evaluateIn)
    $0.field("EvaluateInNamespace", \.query.namespace)
    $0.field("EvaluateInPartition", \.query.partition)
    $0.field("OverrideMeshGateway", \.query.overrides.meshGateway)
    $0.field("OverrideProtocol", \.query.overrides.protocol)
    $0.field("OverrideConnectTimeout", \.query.overrides.connectTimeout)
  }

  package init(request: ReadArguments<DiscoveryChainGet>) throws(ServerError) {
    if request.query.service.isEmpty { throw .invalid("the request has no service name") }
    self = request.query
  }

  package static func response(
    _ reply: Result<CompiledDiscoveryChain, ServerError>
  ) throws(ServerError) -> DiscoveryChainResponse {
    DiscoveryChainResponse(try reply.get())
  }

  package static func reply(_ response: DiscoveryChainResponse) -> Result<CompiledDiscoveryChain, ServerError> {
    response.value.map { .success($0) } ?? .failure(.invalid("the response has no discovery chain"))
  }
}

package typealias DiscoveryChainResponse = IndexedReply<DiscoveryChainContent>
package enum DiscoveryChainContent: IndexedContent {
  package typealias Value = CompiledDiscoveryChain?
  package static let schema = describe("structs.DiscoveryChainResponse", "Chain")
}
