import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// The look at a transaction before it is carried out: completes its operations and finds those that cannot or may not be.
struct TxnRules {
  let state: StateSnapshot
  let datacenter: String
  /// Why the token lacks a right, nil when it has it; nil for a token that may do everything.
  let refusal: (@Sendable (Permission) -> AccessRefusal?)?
  /// Nil for reads, which take no locks.
  var isLockDelayed: (@Sendable (String) -> Bool)?

  private(set) var errors: [TxnError] = []
  private var permissions: TxnPermissions

  init(
    state: StateSnapshot, datacenter: String, refusal: (@Sendable (Permission) -> AccessRefusal?)?,
    isLockDelayed: (@Sendable (String) -> Bool)? = nil
  ) {
    self.state = state
    self.datacenter = datacenter
    self.refusal = refusal
    self.isLockDelayed = isLockDelayed
    permissions = TxnPermissions(state)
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
    // What is refused changes nothing that the operations behind it could meet.
    var next = permissions
    for required in next.permissions(for: op) {
      if let refusal = refusal?(required.permission) {
        throw required.isHidden ? .permissionDenied("") : .denied(refusal)
      }
    }
    try checkVerb(of: op)
    permissions = next
  }

  // MARK: operations

  /// Fills in what an operation leaves out, and refuses one that lacks what it needs. What only reads need not be complete.
  private func complete(_ op: inout TxnOp) throws(ServerError) {
    if let kv = op.kv {
      if kv.dirEnt.key.isEmpty, kv.verb != KVVerb.deleteTree.rawValue { throw .invalid("Must provide key") }
    } else if var node = op.node?.value, node.verb != CatalogVerb.get.rawValue {
      if node.node.node.isEmpty { throw .invalid("Must provide node") }
      try CatalogRules.checkNodeID(node.node.id)
      if node.node.datacenter.isEmpty { node.node.datacenter = datacenter }
      op.node = Boxed(node)
    } else if var service = op.service?.value, service.verb != CatalogVerb.get.rawValue {
      try CatalogRules.complete(&service.service)
      op.service = Boxed(service)
    } else if var check = op.check?.value, check.verb != CatalogVerb.get.rawValue {
      if check.check.checkID.isEmpty { check.check.checkID = check.check.name }
      op.check = Boxed(check)
    }
  }

  private func checkVerb(of op: TxnOp) throws(ServerError) {
    if let kv = op.kv {
      guard let verb = KVVerb(rawValue: kv.verb) else { throw .invalid("unknown KV operation: \(kv.verb)") }
      if verb == .lock, isLockDelayed?(kv.dirEnt.key) ?? false {
        throw .invalid("failed to lock key \(kv.dirEnt.key.goQuoted) due to lock delay")
      }
    } else if let node = op.node?.value {
      try Self.check(node.verb, of: "node")
    } else if let service = op.service?.value {
      try Self.check(service.verb, of: "service")
    } else if let check = op.check?.value {
      try Self.check(check.verb, of: "check")
    } else if op.session == nil, op.intention != nil {
      // Servers of older releases log them; nobody may ask for one.
      throw .invalid("unknown operation")
    }
  }

  private static func check(_ verb: String, of kind: String) throws(ServerError) {
    if CatalogVerb(rawValue: verb) == nil { throw .invalid("unknown \(kind) operation: \(verb)") }
  }
}
