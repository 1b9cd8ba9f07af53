import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// Checks a transaction before it runs: fills in defaults, and finds the operations that are invalid or not permitted.
struct TxnRules {
  let state: StateSnapshot
  let datacenter: String
  /// Nil without ACLs.
  let reader: Reader?
  /// The store's clock, for lock delays; nil for reads, which take no locks.
  let now: UInt64?

  private(set) var errors: [TxnError] = []
  private var permissions: [Scope: TxnPermissions] = [:]

  init(state: StateSnapshot, datacenter: String, reader: Reader?, now: UInt64? = nil) {
    self.state = state
    self.datacenter = datacenter
    self.reader = reader
    self.now = now
  }

  mutating func apply(to ops: inout [TxnOp]) {
    for place in ops.indices {
      do throws(ServerError) {
        try apply(to: &ops[place])
      } catch {
        errors.append(TxnError(opIndex: place, what: error.description))
      }
    }
  }

  private mutating func apply(to op: inout TxnOp) throws(ServerError) {
    try complete(&op)
    try authorize(op)
  }

  /// A denied or invalid operation has no effect on the later ones.
  private mutating func authorize(_ op: TxnOp) throws(ServerError) {
    guard let reader = reader?.in(op.scope), !reader.isUnlimited else { return try checkVerb(of: op) }
    // Even a read would tell an outsider whether something exists.
    if op.node == nil || reader.isOutsideOfPartition { try reader.requireMembership() }
    var next = permissions[op.scope] ?? TxnPermissions(state.in(op.scope))
    for required in next.permissions(for: op) {
      if let refusal = reader.refusal(of: required.permission) {
        throw required.isHidden ? .permissionDenied("") : .denied(refusal)
      }
    }
    try checkVerb(of: op)
    permissions[op.scope] = next
  }

  // MARK: Operations

  /// Fills in an operation's defaults and rejects it if required fields are missing. Reads need not be complete.
  private func complete(_ op: inout TxnOp) throws(ServerError) {
    if let kv = op.kv {
      if kv.dirEnt.key.isEmpty, kv.verb != KVVerb.deleteTree.rawValue {
        throw .invalid(MatchedPhrase.Recorded.keyRequired)
      }
    } else if var node = op.node?.value, node.verb != CatalogVerb.get.rawValue {
      if node.node.node.isEmpty { throw .invalid(MatchedPhrase.Recorded.nodeRequired) }
      try CatalogRules.checkNodeID(node.node.id)
      if node.node.datacenter.isEmpty { node.node.datacenter = datacenter }
      op.node = Boxed(node)
    } else if var service = op.service?.value, service.verb != CatalogVerb.get.rawValue {
      try CatalogRules.complete(&service.service)
      op.service = Boxed(service)
    } else if var check = op.check?.value, check.verb != CatalogVerb.get.rawValue {
      if check.check.checkID.isEmpty { check.check.checkID = check.check.name }
      if let problem = check.check.definition.value.options.expectationProblem { throw .invalid(problem) }
      let isStored = check.verb == CatalogVerb.set.rawValue || check.verb == CatalogVerb.cas.rawValue
      if isStored, check.check.serviceID.isEmpty { check.check.scope = check.check.scope.defaultNamespace }
      op.check = Boxed(check)
    }
  }

  private func checkVerb(of op: TxnOp) throws(ServerError) {
    if let kv = op.kv {
      guard let verb = KVVerb(rawValue: kv.verb) else {
        throw .invalid(MatchedPhrase.Txn.unknownVerb(kv.verb, kind: "KV"))
      }
      if verb == .lock, let now, state.in(op.scope).isLockDelayed(kv.dirEnt.key, now: now) {
        throw .invalid("cannot lock key \(kv.dirEnt.key.goQuoted) yet: wait for its lock delay to end")
      }
    } else if let node = op.node?.value {
      try Self.check(node.verb, of: "node")
    } else if let service = op.service?.value {
      try Self.check(service.verb, of: "service")
    } else if let check = op.check?.value {
      try Self.check(check.verb, of: "check")
    } else if op.session == nil, op.intention != nil {
      // Servers of older releases commit these; clients may not send them.
      throw .invalid("unknown operation")
    }
  }

  private static func check(_ verb: String, of kind: String) throws(ServerError) {
    if CatalogVerb(rawValue: verb) == nil { throw .invalid(MatchedPhrase.Txn.unknownVerb(verb, kind: kind)) }
  }
}
