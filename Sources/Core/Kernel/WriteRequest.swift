import Basics
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulStore
import ProconsulTelemetry

/// A change to the replicated state, with the name and fields of Consul's RPC method.
///
/// The leader executes it, starting with `prepare`. Over RPC, it is sent as `request`.
package protocol WriteRequest: Sendable {
  associatedtype Reply: Sendable
  associatedtype Request: RPCWriteRequest
  associatedtype Response: FieldValue
  static var method: String { get }
  /// The metric for the duration of such writes; nil if there is none.
  static var duration: MetricSample? { get }
  /// Whether `prepare` does its own authorization. For all other writes, `authorized` checks the permission for each
  /// record that the prepared command changes.
  static var authorizesItself: Bool { get }
  /// Validates the request and turns it into a log command. It must check permissions itself before it returns a result
  /// without a command, or reveals state in an error.
  ///
  /// - Throws: `ServerError.invalid` if the request must not be logged.
  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Reply>
  /// In a secondary datacenter, whether the primary executes it.
  func isForwardedToPrimary(_ here: ForwardingContext) -> Bool
  /// What a server that runs Consul, or one in the primary datacenter, must support to execute it. Consul drops the fields of a forwarded
  /// request that it does not know, and reports success.
  var forwardedFeatures: [LogFeature] { get }
  /// The write's fence, if any. If its epoch is stale, the command is not logged, and the result is a `StaleEpoch`.
  var fence: WriteFence? { get }
  /// Whether `prepare` has to see the result of every earlier write for which this is true.
  var waitsForItsTurn: Bool { get }

  /// Whether it is a `NamespacedWrite`. Other writes are rejected outside the default namespace.
  static var isNamespaced: Bool { get }
  /// Whether it is a `PartitionedWrite`.
  static var isPartitioned: Bool { get }

  /// Whether a token may send this write to a namespace in which it has no permission at all.
  static var isOpenToOutsiders: Bool { get }

  /// Whether this is a `GRPCWrite`, which is cheaper to ask than a cast.
  static var usesGRPC: Bool { get }
  /// The RPC request, without datacenter and token.
  var request: Request { get }
  init(request: Request) throws(ServerError)
  /// Converts a result to its RPC response.
  func response(_ reply: Reply) throws(ServerError) -> Response
  /// Converts an RPC response to its result.
  func reply(_ response: Response) -> Reply
}

extension WriteRequest {
  package static var duration: MetricSample? { nil }
  package static var authorizesItself: Bool { false }
  package static var usesGRPC: Bool { false }
  package static var isNamespaced: Bool { false }
  package static var isPartitioned: Bool { false }
  package static var isOpenToOutsiders: Bool { false }
  package var fence: WriteFence? { nil }
  package var waitsForItsTurn: Bool { false }
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { false }
  package var forwardedFeatures: [LogFeature] { [] }
}

/// A write that the leader has validated.
package enum PreparedWrite<Reply: Sendable>: Sendable {
  /// The result is known without a log entry.
  case immediate(Reply)
  /// A command to propose, and the conversion of the state machine's result.
  case command(Command, @Sendable (CommandResult) throws(ServerError) -> Reply)
  /// An external system, such as an identity provider, has to be called first. The completion may run on any thread.
  case asynchronous(
    @Sendable (_ completion: @escaping @Sendable (Result<PreparedWrite<Reply>, ServerError>) -> Void) -> Void)
}

extension PreparedWrite {
  /// Work that takes several commands or may block. It runs asynchronously and calls back on any thread.
  package static func work(
    _ body: @escaping @Sendable (_ completion: @escaping @Sendable (Result<Reply, ServerError>) -> Void) -> Void
  ) -> Self {
    .asynchronous { completion in body { completion($0.map { .immediate($0) }) } }
  }
}

/// What a write can use while the leader prepares it.
package struct WriteContext: Sendable {
  /// The state as seen from the namespace of the request.
  package var state: StateSnapshot
  package var datacenter: String
  /// The store's clock, in monotonic nanoseconds.
  package var clock: @Sendable () -> UInt64 = MonotonicClock.now
  /// The settings, services and leader tasks of the subjects.
  package var components: Components
  /// The permissions of the request's token; nil without ACLs.
  package var access: RequestAuthorization?
  /// The wall clock.
  package var now = Timestamp()
  /// The datacenter in which policies, roles and global tokens are written; nil in the primary itself.
  package var primaryDatacenter: String?
  /// Whether local tokens are allowed.
  package var allowsLocalTokens = true
  /// Whether the service mesh is enabled.
  package var hasMesh = true
  /// Whether namespaces are enabled.
  package var hasTenancy = false
  /// Whether all servers support a feature. Used by writes that can work without the feature.
  package var allServersKnow: @Sendable (LogFeature) -> Bool = { _ in true }
  /// Returns the latest state, for example after the command was applied.
  package var current: @Sendable () -> StateSnapshot = { StateSnapshot() }

  package init(state: StateSnapshot, datacenter: String, components: Components) {
    self.state = state
    self.datacenter = datacenter
    self.components = components
  }

  /// The context for another namespace.
  package func `in`(_ scope: Scope) -> WriteContext {
    var context = self
    context.state = state.in(scope)
    context.access = access?.in(scope)
    context.current = { [current] in current().in(scope) }
    return context
  }

  /// The caller's permissions, for filtering the result; nil without ACLs.
  package func reader() throws(ServerError) -> Reader? { try access?.reader() }

  /// - Throws: `ServerError.denied` or `.tokenNotFound` unless the token has the permission.
  package func require(_ permission: @autoclosure () -> Permission) throws(ServerError) {
    try access?.require(permission())
  }
}
