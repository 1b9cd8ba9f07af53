package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// A change of ACL objects (wire/raft.md part C, types 4, 11 and 17 to 28).
package enum AccessControlCommand: LogCommand {
  /// Only in logs of releases before 1.11.
  case legacy(LegacyACLRequest)
  case bootstrap(ACLTokenBootstrapRequest)
  case setTokens(ACLTokenBatchSetRequest)
  case deleteTokens(ACLTokenBatchDeleteRequest)
  case setPolicies(ACLPolicyBatchSetRequest)
  case deletePolicies(ACLPolicyBatchDeleteRequest)
  case setRoles(ACLRoleBatchSetRequest)
  case deleteRoles(ACLRoleBatchDeleteRequest)
  case setBindingRules(ACLBindingRuleBatchSetRequest)
  case deleteBindingRules(ACLBindingRuleBatchDeleteRequest)
  case setAuthMethods(ACLAuthMethodBatchSetRequest)
  case deleteAuthMethods(ACLAuthMethodBatchDeleteRequest)

  package static let commandTypes = ([4, 11] + Array(17...20) + Array(23...28)).map(commandType)
  package var commandType: CommandType { Self.commandType(number) }

  private static func commandType(_ number: UInt8) -> CommandType {
    switch number {
    case 4: CommandType(number, feature: nil)
    case ...20: CommandType(number, feature: .aclTokens)
    default: CommandType(number, feature: .aclRoles)
    }
  }

  private var number: UInt8 {
    switch self {
    case .legacy: 4
    case .bootstrap: 11
    case .setTokens: 17
    case .deleteTokens: 18
    case .setPolicies: 19
    case .deletePolicies: 20
    case .setRoles: 23
    case .deleteRoles: 24
    case .setBindingRules: 25
    case .deleteBindingRules: 26
    case .setAuthMethods: 27
    case .deleteAuthMethods: 28
    }
  }

  package func encodeBody(_ writer: inout MessagePackWriter) {
    switch self {
    case .legacy(let request): request.encode(&writer)
    case .bootstrap(let request): request.encode(&writer)
    case .setTokens(let request): request.encode(&writer)
    case .deleteTokens(let request): request.encode(&writer)
    case .setPolicies(let request): request.encode(&writer)
    case .deletePolicies(let request): request.encode(&writer)
    case .setRoles(let request): request.encode(&writer)
    case .deleteRoles(let request): request.encode(&writer)
    case .setBindingRules(let request): request.encode(&writer)
    case .deleteBindingRules(let request): request.encode(&writer)
    case .setAuthMethods(let request): request.encode(&writer)
    case .deleteAuthMethods(let request): request.encode(&writer)
    }
  }

  package init(type: UInt8, _ body: inout CommandBody) throws(CommandError) {
    switch type {
    case 4: self = .legacy(try body.decode())
    case 11: self = .bootstrap(try body.decode())
    case 17: self = .setTokens(try body.decode())
    case 18: self = .deleteTokens(try body.decode())
    case 19: self = .setPolicies(try body.decode())
    case 20: self = .deletePolicies(try body.decode())
    case 23: self = .setRoles(try body.decode())
    case 24: self = .deleteRoles(try body.decode())
    case 25: self = .setBindingRules(try body.decode())
    case 26: self = .deleteBindingRules(try body.decode())
    case 27: self = .setAuthMethods(try body.decode())
    case 28: self = .deleteAuthMethods(try body.decode())
    default: throw .unknownCommand(type: type)
    }
  }

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    try transaction.apply(self)
    return .done
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] { [RequiredPermission(.aclWrite)] }

  package var requiredFeatures: [LogFeature] {
    let ofType = commandType.feature.map { [$0] } ?? []
    return switch self {
    case .setTokens(let request): ofType + request.tokens.flatMap(\.features)
    case .setPolicies(let request): ofType + request.policies.flatMap(\.features)
    default: ofType
    }
  }

  package var replicatedFeatures: [LogFeature] {
    switch self {
    case .setTokens(let request): request.tokens.filter { !$0.local }.flatMap(\.replicatedFeatures)
    case .setPolicies(let request): request.policies.flatMap(\.replicatedFeatures)
    case .setRoles(let request): request.roles.flatMap(\.replicatedFeatures)
    default: []
    }
  }

  /// These commands let an operator remove the permissions of a client that causes an overload.
  package var isEssential: Bool {
    switch self {
    case .deleteTokens, .setPolicies: true
    case .setTokens(let request): request.tokens.allSatisfy(\.isDisabled)
    default: false
    }
  }

  package func rateClass(in state: StateSnapshot) -> RateClass {
    switch self {
    case .setTokens(let request):
      let stored = request.tokens.compactMap { state.aclToken(accessor: $0.accessorID).value }
      guard stored.count == request.tokens.count else { return .ordinary }
      return zip(stored, request.tokens).allSatisfy { !$0.isDisabled && $1.isDisabled } ? .relief : .permissions
    case .deleteTokens, .deletePolicies, .deleteRoles, .deleteBindingRules, .deleteAuthMethods: return .relief
    default: return .permissions
    }
  }

  package var isReplicated: Bool {
    if case .setTokens(let request) = self { request.fromReplication } else { false }
  }

  package var applyMetric: MetricSample? {
    switch self {
    case .legacy(let request): OperationMetrics.sample("fsm.acl", request.op)
    case .bootstrap: OperationMetrics.sample("fsm.acl.token", "bootstrap")
    case .setTokens: OperationMetrics.sample("fsm.acl.token", "upsert")
    case .deleteTokens: OperationMetrics.sample("fsm.acl.token", "delete")
    case .setPolicies: OperationMetrics.sample("fsm.acl.policy", "upsert")
    case .deletePolicies: OperationMetrics.sample("fsm.acl.policy", "delete")
    case .setRoles: OperationMetrics.sample("fsm.acl.role", "upsert")
    case .deleteRoles: OperationMetrics.sample("fsm.acl.role", "delete")
    case .setBindingRules: OperationMetrics.sample("fsm.acl.bindingrule", "upsert")
    case .deleteBindingRules: OperationMetrics.sample("fsm.acl.bindingrule", "delete")
    case .setAuthMethods: OperationMetrics.sample("fsm.acl.authmethod", "upsert")
    case .deleteAuthMethods: OperationMetrics.sample("fsm.acl.authmethod", "delete")
    }
  }
}

extension LogFeature {
  static let aclTokens = LogFeature(name: "an ACL token or policy", consul: ReleaseNumber(1, 4))
  static let aclRoles = LogFeature(name: "an ACL role, auth method or binding rule", consul: ReleaseNumber(1, 5))
}
