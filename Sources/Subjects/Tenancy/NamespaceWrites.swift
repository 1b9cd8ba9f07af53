import Model
import ProconsulACL
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// Creates a namespace or replaces its record, and returns the stored record.
struct NamespaceWrite: DescribedWrite {
  static let method = "Namespace.Write"
  /// A rule for the namespace can stand in for `operator:write`.
  static var authorizesItself: Bool { true }
  /// The maximum number of namespaces. A request across all namespaces visits each one, and each has its own tasks on
  /// the leader.
  static let countMax = 10_000

  var namespace = Namespace()

  func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Namespace> {
    let scope = namespace.scope
    if try context.reader()?.in(scope).ownsNamespace == false { try context.require(.operatorWrite) }
    guard context.hasTenancy else {
      throw .featureUnavailable("namespaces are not enabled on the leader: set tenancy.enabled on all servers")
    }
    if let problem = namespace.problem { throw .invalid(problem) }
    let old = context.state.tables.record(of: scope)
    if old == nil, context.state.tables.namespaceRecords.count >= Self.countMax {
      throw .invalid("a datacenter can have at most \(Self.countMax) namespaces")
    }
    var new = Namespace(scope)
    new.id = scope.isDefaultNamespace ? "" : Identifier.random()
    new.description = namespace.description
    new.meta = namespace.meta
    new.defaults = try context.in(scope.defaultNamespace).resolve(
      namespace.defaults, replacing: old?.defaults ?? Namespace.Defaults())
    new.budget = (namespace.budget ?? old?.budget).flatMap { $0.isEmptyValue ? nil : $0 }
    if new.budget != old?.budget { try context.requireControl(ofPartition: scope) }
    // A secondary datacenter that cannot read one record stops replicating all namespaces.
    var command = NamespaceCommand(.set, new)
    if !scope.isDefaultNamespace, context.components[AccessControlSettings.self] != nil {
      command.policy = BuiltinPolicies.namespaceManagement(id: Identifier.random())
    }
    return .command(Command(command)) { [new] (result) throws(ServerError) in
      _ = try result.success(prefix: "")
      return context.current().namespace(scope) ?? new
    }
  }

  static let arguments = describe("NamespaceWriteRequest") { $0.field("Record", \.write.namespace) }
}

/// Deletes a namespace and everything in it. Deleting a namespace that does not exist is not an error.
struct NamespaceDelete: DescribedWrite {
  static let method = "Namespace.Delete"
  static var authorizesItself: Bool { true }

  var name = ""
  var parent = Scope.default

  func isForwardedToPrimary(_ here: ForwardingContext) -> Bool {
    here.state.tables.record(of: parent.with(namespace: name))?.isOrphaned != true
  }

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    let scope = parent.with(namespace: name)
    try context.requireControl(ofPartition: scope)
    if scope.isDefaultNamespace { throw .invalid("the default namespace cannot be deleted") }
    guard var namespace = context.state.tables.record(of: scope) else { return .immediate(()) }
    namespace.deletedAt = context.now
    var command = NamespaceCommand(.delete, namespace)
    command.isRemembered = true
    return .command(Command(command)) { (result) throws(ServerError) in
      _ = try result.success(prefix: "")
    }
  }

  typealias Response = RPCEmpty
  static let arguments = describe("NamespaceDeleteRequest") {
    $0.field("Name", \.write.name)
    $0.partition(of: \.write.parent, .optIn)
  }
}

extension WriteContext {
  /// Requires `operator:write`. In a non-default partition, `acl:write` in the partition's default namespace is enough,
  /// since it can create any token there.
  fileprivate func requireControl(ofPartition scope: Scope) throws(ServerError) {
    if !scope.isDefaultPartition, try reader()?.in(scope.defaultNamespace).allows(.aclWrite) == true { return }
    try require(.operatorWrite)
  }
}

extension Namespace {
  var problem: String? { commonProblem ?? MetadataRules.problem(meta) }
}
