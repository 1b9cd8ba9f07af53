package import Model
package import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

// The replies repeat their index, which Consul's agents before 1.16 read there rather than in the metadata.

/// The roots of one peer, for proxies that call its services.
package struct TrustBundleRead: PartitionedQuery, GRPCQuery, PeeringMethod, CacheableQuery {
  package struct Reply: ProtobufMessage, Sendable, Equatable {
    var index: UInt64 = 0
    package var bundle: TrustBundle?

    package init() {}

    package static let layout = ProtobufLayout<Self> {
      $0.field(1, \.index)
      $0.field(2, \.bundle)
    }
  }

  package static let method = "PeeringService.TrustBundleRead"
  package static var replyOfOlderServers: Reply? { Reply() }
  package var peer = ""

  package init() {}
  package init(peer: String) { self.peer = peer }

  package static let layout = ProtobufLayout<Self> { $0.field(1, \.peer) }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Reply> {
    var result = state.result(Reply(), following: IndexName.peerings, IndexName.trustBundles)
    result.value.bundle = state.tables.trustBundle(of: peer)
    result.value.index = max(result.index, 1)
    return result
  }

  package func permission(_ reader: Reader) -> Permission? { reader.mayReadPeers ? nil : .serviceWriteAny }
  package func limit(_ reply: inout Reply, to reader: Reader) -> Bool { false }
}

/// The roots of the peers that may call a service; for a mesh gateway, those of all peers.
package struct TrustBundlesOfService: PartitionedQuery, GRPCQuery, PeeringMethod, CacheableQuery {
  package struct Reply: ProtobufMessage, Sendable, Equatable {
    var index: UInt64 = 0
    package var bundles: [TrustBundle] = []
    /// Repeats the query's namespace. A server of Consul leaves it out, and answers for the default namespace.
    package var namespace = ""

    package init() {}

    package static let layout = ProtobufLayout<Self> {
      $0.field(1, \.index)
      $0.field(2, \.bundles)
      $0.field(1001, \.namespace)
    }
  }

  package static let method = "PeeringService.TrustBundleListByService"
  package static var replyOfOlderServers: Reply? { Reply() }
  package var service = ""
  package var kind = ""
  /// The service's namespace; "" for the default.
  private var namespace = ""

  package init() {}

  package init(_ service: String, kind: String = "", in scope: Scope = .default) {
    namespace = scope.isDefaultNamespace ? "" : scope.namespace
    self.service = service
    self.kind = kind
  }

  package static let layout = ProtobufLayout<Self> {
    $0.field(1, \.service)
    $0.field(4, \.kind)
    $0.field(1001, \.namespace)
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Reply> {
    let found = state.read(in: state.scope.with(namespace: namespace)) {
      $0.trustBundles(forCallersOf: kind == ServiceKind.meshGateway ? nil : service)
    }
    return found.map { bundles in
      var reply = Reply()
      reply.bundles = bundles
      reply.namespace = namespace
      reply.index = max(found.index, 1)
      return reply
    }
  }

  package func permission(_ reader: Reader) -> Permission? { namespace.isEmpty ? .serviceWrite(service) : nil }

  package func limit(_ reply: inout Reply, to reader: Reader) throws(ServerError) -> Bool {
    try reader.in(reader.scope.with(namespace: namespace)).require(.serviceWrite(service))
    return false
  }
}
