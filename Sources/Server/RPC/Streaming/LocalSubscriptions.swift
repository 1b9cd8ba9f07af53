import Model
import NIOCore
import NIOHPACK
import ProconsulACL
import ProconsulAuthorization
import ProconsulGRPC
import ProconsulKernel
import ProconsulServer
import ProconsulStore

/// Starts the subscriptions that a server serves from its own state.
struct LocalSubscriptions: Sendable {
  /// On this status, the subscriber keeps its view and tries another server.
  private static let notCurrent = GRPCStatus(.unavailable, ServerError.noLeader.description)

  /// On this status, the subscriber uses blocking queries instead. It does not reveal whether the namespace exists.
  private static let notStreamed = GRPCStatus(
    .failedPrecondition, "this token is not allowed to stream this topic")

  private let server: any LocalReplica
  private let publisher: EventPublisher

  init(_ server: any LocalReplica, group: any EventLoopGroup) {
    self.server = server
    publisher = EventPublisher(server.store, group: group)
  }

  func begin(_ request: SubscribeRequest, _ metadata: HPACKHeaders, _ call: GRPCServerCall) throws(GRPCStatus)
    -> any GRPCCallHandler
  {
    let heldAccessIndex = SubscribeService.accessIndex(in: metadata)
    let subject = try SubscribeService.subject(request)
    // A server that has just started has an empty state, which must not be mistaken for an empty cluster.
    guard server.answersStaleReads else { throw Self.notCurrent }
    let subscribe = { @Sendable [request] () throws(GRPCStatus) -> Subscription in
      // Taken before the token is resolved, so that its access index is not ahead of the permissions.
      let state = server.store.current
      let permissions = try permissions(request.token, in: request.scope)
      guard state.tables.contains(request.scope), permissions?.reader.mayStream ?? true else { throw Self.notStreamed }
      // A stream can only hide instances, so a query has to report the denial. Consul's agents cannot fall back to one.
      if heldAccessIndex != nil, let reader = permissions?.reader, subject.isDenied(to: reader) {
        throw Self.notStreamed
      }
      let subscription = Subscription(
        call, publisher, server.store, permissions,
        metadata: heldAccessIndex == nil ? [:] : [SubscribeService.accessIndexName: String(state.accessIndex)])
      let isOutdated = state.permissions(of: request.token, mayDifferSince: heldAccessIndex ?? 0)
      subscription.start(subject, seen: request.index, mayResume: !isOutdated)
      return subscription
    }
    let isTokenKnown = server.access?.knows(request.token) ?? true
    let viewIndex = metadata.first(name: SubscribeService.viewIndexName).flatMap { UInt64($0) }
    let seen = max(request.index, viewIndex ?? 0, heldAccessIndex ?? 0)
    if isTokenKnown, seen <= server.appliedIndex { return try subscribe() }
    let awaited = PendingSubscription(call)
    server.whenCurrent(with: seen) { [server, token = request.token] isCurrent in
      guard isCurrent else { return awaited.begin { () throws(GRPCStatus) in throw Self.notCurrent } }
      guard let access = server.access, !access.knows(token) else { return awaited.begin(subscribe) }
      access.find(token) { awaited.begin(subscribe) }
    }
    return awaited
  }

  private func permissions(_ token: String, in scope: Scope) throws(GRPCStatus) -> Subscription.Permissions? {
    guard let resolver = server.access else { return nil }
    do {
      // Resolved in this order, so that a permission change between the two lookups ends the stream.
      let audience = StreamAuthorization(token, try resolver.authorizer(for: token), resolver)
      let reader = try RequestAuthorization(token, in: scope, resolver).reader()
      return Subscription.Permissions(reader: reader, audience: audience)
    } catch {
      throw GRPCStatus(.permissionDenied, ServerError.tokenNotFound.description)
    }
  }
}

extension Reader {
  /// Whether the reader is allowed to stream this namespace.
  ///
  /// What a token from another partition sees depends on exports, which streams do not follow. An outsider would learn
  /// from the indexes when a service changes. Outsiders are still admitted to the default namespace, because older
  /// agents cannot fall back to blocking queries there.
  fileprivate var mayStream: Bool {
    isUnlimited || (ownScope.isInSamePartition(as: scope) && (scope.isDefault || !isOutsider))
  }
}
