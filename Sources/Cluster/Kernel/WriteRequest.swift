import Model
import NIOCore
import ProconsulAuthorization
import ProconsulStore
import ProconsulTelemetry

/// A change of the replicated state, under the name and with the fields of Consul's RPC method.
///
/// The leader carries it out, beginning with `prepare`; on the way there it travels as `request`.
package protocol WriteRequest: Sendable {
  associatedtype Reply: Sendable
  associatedtype Request: RPCWriteRequest
  associatedtype Response: FieldValue
  static var method: String { get }
  /// Where the time is recorded that such changes take; nil where nobody wants to know.
  static var duration: MetricSample? { get }
  /// Whether `prepare` itself finds out if the request may be carried out. All others are asked, once they are prepared, for
  /// the right to each record that they change: see `authorised`.
  static var authorisesItself: Bool { get }
  /// Checks the request against the rules that need no log and turns it into the command to log. What it answers without a
  /// command, and what it tells of the state in an error, it has to ask the right for.
  ///
  /// - Throws: `ServerError.invalid` with Consul's text for requests that must not be logged.
  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Reply>
  /// In a secondary datacenter, whether the primary carries it out.
  func isForwardedToPrimary(_ here: ForwardingContext) -> Bool

  /// The change as it travels, without datacenter and token.
  var request: Request { get }
  init(request: Request) throws(ServerError)
  /// The answer as it travels.
  func response(_ reply: Reply) throws(ServerError) -> Response
  /// What an answer means.
  func reply(_ response: Response) -> Reply
}

extension WriteRequest {
  package static var duration: MetricSample? { nil }
  package static var authorisesItself: Bool { false }
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { false }
}

/// What a write comes to once it was checked on the leader.
package enum PreparedWrite<Reply: Sendable>: Sendable {
  /// The answer is known without the log.
  case immediate(Reply)
  /// A command to log, and the meaning of what the state machine returns for it.
  case command(Command, @Sendable (CommandResult) throws(ServerError) -> Reply)
  /// Something outside the cluster has to be asked first, such as an identity provider. What it comes to is handed to the
  /// completion, from any thread.
  case asynchronous(
    @Sendable (_ completion: @escaping @Sendable (Result<PreparedWrite<Reply>, ServerError>) -> Void) -> Void)
}

extension PreparedWrite {
  /// More than one command, or more than a moment of work; runs elsewhere and calls back on any thread.
  package static func work(
    _ body: @escaping @Sendable (_ completion: @escaping @Sendable (Result<Reply, ServerError>) -> Void) -> Void
  ) -> Self {
    .asynchronous { completion in body { completion($0.map { .immediate($0) }) } }
  }
}

/// What writes may look at while they are prepared, on the leader.
package struct WriteContext: Sendable {
  package var state: StateSnapshot
  package var datacenter: String
  /// Whether nobody may lock the key yet, because its last holder's session was invalidated a moment ago.
  package var isLockDelayed: @Sendable (String) -> Bool
  /// The settings, services and leader tasks of the subjects.
  package var components: Components
  /// What the token of the request may do; nil on servers without ACLs.
  package var access: RequestAuthorization?
  /// The wall clock.
  package var now = Timestamp()
  /// The datacenter that policies, roles and global tokens are written in; nil in that one itself.
  package var primaryDatacenter: String?
  /// Whether there can be local tokens.
  package var allowsLocalTokens = true
  /// Whether there is a service mesh.
  package var hasMesh = true
  /// Returns the latest state, for example after the command was applied.
  package var current: @Sendable () -> StateSnapshot = { StateSnapshot() }

  package init(
    state: StateSnapshot, datacenter: String, components: Components,
    isLockDelayed: @escaping @Sendable (String) -> Bool
  ) {
    self.state = state
    self.datacenter = datacenter
    self.components = components
    self.isLockDelayed = isLockDelayed
  }

  /// Who writes, for answers that show what they may not see; nil where all may see everything.
  package func reader() throws(ServerError) -> Reader? { try access?.reader() }

  /// - Throws: `ServerError.denied`, or `.tokenNotFound`, unless the token has the right.
  package func require(_ permission: @autoclosure () -> Permission) throws(ServerError) {
    try access?.require(permission())
  }
}
