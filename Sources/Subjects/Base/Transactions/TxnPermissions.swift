import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// The permissions that a transaction's operations need. Each is checked against the effects of the earlier ones.
struct TxnPermissions {
  private let state: StateSnapshot
  private var catalog: CatalogPermissions<StateSnapshot>

  init(_ state: StateSnapshot) {
    self.state = state
    catalog = CatalogPermissions(state)
  }

  /// Operations with an unknown verb count as writes.
  mutating func permissions(for op: TxnOp) -> [RequiredPermission] {
    if let kv = op.kv { return kv.permission.map { [RequiredPermission($0)] } ?? [] }
    if let node = op.node?.value { return permissions(for: node) }
    if let service = op.service?.value { return permissions(for: service) }
    if let check = op.check?.value { return permissions(for: check) }
    if let session = op.session?.value { return state.permissions(toEndSession: session.session.id) }
    return op.intention == nil ? [] : [RequiredPermission(.intentionWrite("*"))]
  }

  private func permissions(for op: TxnNodeOp) -> [RequiredPermission] {
    switch CatalogVerb(rawValue: op.verb) {
    case .get: []
    case .delete, .deleteCAS: [RequiredPermission(.nodeWrite(op.node.node))]
    case .set, .cas, nil: catalog.toWrite(op.node)
    }
  }

  private mutating func permissions(for op: TxnServiceOp) -> [RequiredPermission] {
    switch CatalogVerb(rawValue: op.verb) {
    case .get: []
    // The request names the service that it expects the instance to belong to.
    case .delete, .deleteCAS:
      [RequiredPermission(.serviceWrite(op.service.service))] + catalog.toReplace(op.service, node: op.node)
    case .set, .cas, nil: catalog.toWrite(op.service, node: op.node)
    }
  }

  private func permissions(for op: TxnCheckOp) -> [RequiredPermission] {
    let check = op.check
    let node = op.check.node
    let verb = CatalogVerb(rawValue: op.verb)
    if verb == .get { return [] }
    let own = catalog.toChange(check, node: node)
    guard let stored = state.storedCheck(check.checkID, node: node) else { return [own] }
    let old = catalog.toChange(stored, node: node)
    // To remove a check it is enough to own it.
    return verb == .delete || verb == .deleteCAS || old == own ? [old] : [old, own]
  }
}

extension TxnKVOp {
  /// Nil for reads, whose results are filtered afterwards.
  fileprivate var permission: Permission? {
    switch KVVerb(rawValue: verb) {
    case .get, .getOrEmpty, .getTree: nil
    // These reveal information about a key by whether they fail.
    case .checkIndex, .checkSession: .keyRead(dirEnt.key)
    case .deleteTree: .keyWritePrefix(dirEnt.key)
    case .set, .cas, .lock, .unlock, .delete, .deleteCAS, .checkNotExists, nil: .keyWrite(dirEnt.key)
    }
  }
}
