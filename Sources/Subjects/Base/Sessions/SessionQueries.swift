package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// One session.
package struct SessionGet: NamespacedQuery {
  package static let method = "Session.Get"
  package var id: String

  package init(id: String) { self.id = id }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Row<Session>?> { state.session(id) }

  package var request: SessionSpecificRequest { SessionSpecificRequest(id: id) }
  package init(request: SessionSpecificRequest) { self.init(id: request.id) }
  package static func response(_ reply: Row<Session>?) -> IndexedSessions { IndexedSessions(reply.map { [$0] } ?? []) }
  package static func reply(_ response: IndexedSessions) -> Row<Session>? { response.value.first }
}

/// All sessions.
package struct SessionList: NamespacedQuery {
  package static let method = "Session.List"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<Session>]> { state.sessions() }

  package var request: SessionSpecificRequest { SessionSpecificRequest() }
  package init(request: SessionSpecificRequest) { self.init() }
  package typealias Response = IndexedSessions
}

/// The sessions of one node.
package struct NodeSessions: LocalNodeQuery, NamespacedQuery {
  package static let method = "Session.NodeSessions"
  package var node: String

  package init(node: String) { self.node = node }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<Session>]> { state.sessions(node: node) }

  package typealias Response = IndexedSessions
}

package typealias IndexedSessions = IndexedReply<SessionsContent>
package enum SessionsContent: IndexedContent {
  package typealias Value = [Row<Session>]
  package static let schema = describe("structs.IndexedSessions", "Sessions", .neverNil)
}

/// The arguments of a request about one session.
package struct SessionSpecificRequest: RPCReadRequest, RPCWriteRequest {
  package var datacenter = ""
  /// The field that releases before 1.7 read.
  package var session = ""
  package var sessionID = ""
  package var options = RPCQueryOptions()

  package init() {}

  init(id: String) {
    session = id
    sessionID = id
  }

  var id: String { sessionID.isEmpty ? session : sessionID }

  package var token: String {
    get { options.token }
    set { options.token = newValue }
  }

  package static let schema = Schema<SessionSpecificRequest>("structs.SessionSpecificRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Session", \.session)
    $0.field("SessionID", \.sessionID)
    $0.embed(\.options)
  }
}

extension Session: Guarded {
  package func isVisible(to reader: Reader) -> Bool { reader.allows(.sessionRead(node)) }
}
