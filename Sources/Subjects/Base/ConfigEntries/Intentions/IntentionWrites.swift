package import Model
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules
import ProconsulRoutes
import ProconsulStore
package import ProconsulTelemetry

/// Creates, updates or deletes one intention. Returns its id, or "" if it has none.
package struct IntentionApply: NamespacedWrite {
  package static let method = "Intention.Apply"
  package static let duration = RequestMetrics.duration("intention.apply")
  package var op: IntentionOp
  /// A deletion uses only the id, or the source and destination.
  package var intention: Intention

  package init(_ op: IntentionOp, _ intention: Intention) {
    self.op = op
    self.intention = intention
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    guard intention.sourcePeer.isEmpty else {
      throw .invalid("SourcePeer cannot be set here: put it in the service-intentions config entry")
    }
    guard intention.sourceSamenessGroup.isEmpty else {
      throw .invalid("SourceSamenessGroup cannot be set here: put it in the service-intentions config entry")
    }
    let change = try placed(in: context).change(context)
    guard context.hasMesh else { throw .meshDisabled }
    do throws(ConfigEntryError) {
      _ = try context.state.outcome(of: op, change.mutation)
      try change.mutation.value?.checkPatterns(prefix: "")
    } catch {
      throw .invalid(error.description)
    }
    var request = IntentionRequest()
    request.datacenter = context.datacenter
    request.op = op.rawValue
    request.mutation = change.mutation
    request.token = try context.author().logged
    let id = change.id
    return .command(Command(request)) { (result) throws(ServerError) in
      _ = try result.success(prefix: "")
      return id
    }
  }

  /// In a secondary datacenter, config entries come from the primary.
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }

  package var forwardedFeatures: [LogFeature] {
    let isByEnds = op == .upsert || !intention.permissions.isEmpty || (op == .delete && intention.id.isEmpty)
    return (isByEnds ? [.intentionsWithoutID] : []) + SourceIntention(intention).features.compactMap { $0 }
  }

  package var request: IntentionRequest {
    var request = IntentionRequest()
    request.op = op.rawValue
    request.intention = intention
    return request
  }

  package init(request: IntentionRequest) throws(ServerError) {
    guard let op = IntentionOp(rawValue: request.op), op != .deleteAll else {
      throw .invalid("op \"\(request.op)\" is not supported")
    }
    guard let intention = request.intention else { throw .invalid("the request has no intention") }
    self.init(op, intention)
  }

  package typealias Response = String

  /// The request with validated namespaces, which agree with the namespace that it was sent to.
  private func placed(in context: WriteContext) throws(ServerError) -> IntentionApply {
    var write = self
    if !intention.namesNamespaces {
      write.intention.source.scope = context.state.scope
      write.intention.destination.scope = context.state.scope
      return write
    }
    guard context.hasTenancy else {
      throw .invalid("namespaces are not enabled on the leader: set tenancy.enabled on all servers")
    }
    let destination = intention.destination.scope
    guard context.state.scope == (destination.isAllNamespaces ? destination.defaultNamespace : destination) else {
      throw .invalid("an intention is stored in the namespace of its destination")
    }
    for end in [intention.source, intention.destination] {
      if let problem = (end.scope.isAllNamespaces ? end.scope.defaultNamespace : end.scope).nameProblem {
        throw .invalid(problem)
      }
      if end.scope.isAllNamespaces, end.name != anyService {
        throw .invalid("\(end.name.goQuoted) is in the namespace *: name its namespace, or use */*")
      }
    }
    return write
  }

  private func change(_ context: WriteContext) throws(ServerError) -> (mutation: IntentionMutation, id: String) {
    switch op {
    case .create: try created(context)
    case .update: try updated(context)
    case .upsert: try upserted(context)
    case .delete: try deleted(context)
    case .deleteAll: throw .invalid("delete-all is not allowed here")
    }
  }

  // MARK: By source and destination

  private func upserted(_ context: WriteContext) throws(ServerError) -> (IntentionMutation, String) {
    try Self.requirePermission(for: intention.destination, context)
    if !intention.id.isEmpty { throw .invalid("an intention addressed by source and destination has no ID: omit it") }
    let entry = context.state.tables.intentions(to: intention.destination)
    if let entry {
      if !intention.meta.isEmpty, intention.meta != entry.meta {
        throw .invalid("Meta cannot be changed here: omit it, or edit the service-intentions config entry")
      }
    } else if !intention.meta.isEmpty {
      throw .invalid("Meta cannot be set here: put it in the service-intentions config entry")
    }
    return (Self.mutation(intention, SourceIntention(intention)), "")
  }

  private func deleted(_ context: WriteContext) throws(ServerError) -> (IntentionMutation, String) {
    guard intention.id.isEmpty else {
      let old = try existing(context, verb: "delete")
      try Self.requirePermission(for: old.destination, context)
      var mutation = IntentionMutation()
      mutation.id = intention.id
      mutation.destination.scope = old.destination.scope
      return (mutation, intention.id)
    }
    try Self.requirePermission(for: intention.destination, context)
    return (Self.mutation(intention, nil), "")
  }

  // MARK: By id (legacy API)

  private func created(_ context: WriteContext) throws(ServerError) -> (IntentionMutation, String) {
    if !intention.id.isEmpty { throw .invalid("the server assigns the ID of a new intention: omit it") }
    try Self.requirePermission(for: intention.destination, context)
    try requireLegacy(context)
    try requireValid()
    var source = SourceIntention(intention)
    repeat { source.legacyID = Identifier.random() } while context.state.intention(id: source.legacyID).value != nil
    source.legacyMeta = intention.meta
    source.legacyCreateTime = context.now
    source.legacyUpdateTime = context.now
    return (Self.mutation(intention, source), source.legacyID)
  }

  private func updated(_ context: WriteContext) throws(ServerError) -> (IntentionMutation, String) {
    let old = try existing(context, verb: "modify")
    try Self.requirePermission(for: old.destination, context)
    try Self.requirePermission(for: intention.destination, context)
    guard intention.destination == old.destination else {
      throw .invalid("an intention keeps its destination: delete it and create a new one")
    }
    try requireLegacy(context)
    try requireValid()
    var source = SourceIntention(intention)
    source.legacyID = old.id
    source.legacyMeta = intention.meta
    source.legacyCreateTime = old.createdAt
    source.legacyUpdateTime = context.now
    var mutation = Self.mutation(intention, source)
    mutation.id = old.id
    return (mutation, old.id)
  }

  private func existing(_ context: WriteContext, verb: String) throws(ServerError) -> Intention {
    if let problem = UUIDSyntax.problem(of: intention.id) {
      throw .invalid("invalid intention ID: \(problem)")
    }
    guard let old = context.state.intention(id: intention.id).value else {
      throw .invalid("there is no intention '\(intention.id)' to \(verb)")
    }
    return old
  }

  /// An entry that was written as a config entry may use features that the legacy API cannot represent.
  private func requireLegacy(_ context: WriteContext) throws(ServerError) {
    guard let entry = context.state.tables.intentions(to: intention.destination), !entry.isLegacy else {
      return
    }
    throw .invalid(
      "the intentions for \"\(entry.name)\" are managed as a service-intentions config entry: "
        + "edit that entry, or address the intention by source and destination")
  }

  /// - Throws: `ServerError.invalid` with all problems.
  private func requireValid() throws(ServerError) {
    var problems: [String] = []
    for (field, name) in [("SourceName", intention.sourceName), ("DestinationName", intention.destinationName)] {
      if name.isEmpty {
        problems.append("\(field) must be set")
      } else if name.contains("*"), name != anyService {
        problems.append("\(field) has '*' inside a name: use a full name, or '*' alone")
      }
    }
    if intention.permissions.isEmpty, ![Intention.allow, Intention.deny].contains(intention.action) {
      problems.append("Action is missing or unknown: use allow or deny")
    }
    if !intention.permissions.isEmpty {
      problems.append("this endpoint does not support Permissions: write a service-intentions config entry")
    }
    if !["", "consul"].contains(intention.sourceType) { problems.append("unknown SourceType: omit it, or use consul") }
    guard !problems.isEmpty else { return }
    throw .invalid("invalid intention: " + problems.joined(separator: "; "))
  }

  // MARK: Helpers

  private static func mutation(_ intention: Intention, _ value: SourceIntention?) -> IntentionMutation {
    var mutation = IntentionMutation()
    mutation.destination = intention.destination
    mutation.source = intention.source
    mutation.value = value
    return mutation
  }

  /// The error does not name the missing permission.
  private static func requirePermission(for destination: ServiceName, _ context: WriteContext) throws(ServerError) {
    if destination.name.isEmpty { throw .permissionDenied("") }
    guard let reader = try context.reader(), !reader.in(destination.scope).allows(.intentionWrite(destination.name))
    else { return }
    throw .permissionDenied("")
  }
}

extension IntentionRequest: RPCWriteRequest {}
