import Model
import ProconsulAuthorization
import ProconsulState

extension Command {
  /// The rights that the command needs, one for each record that it creates, changes or removes, and for each name of it.
  ///
  /// Sessions end with the checks and the nodes that they were bound to, and their locks with them: that is what they are for,
  /// and needs no further right.
  func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    switch self {
    case .register(let request):
      var catalog = CatalogPermissions(state)
      return catalog.toRegister(request)
    case .deregister(let request): return CatalogPermissions(state).toDeregister(request)
    case .kvs(let request): return [RequiredPermission(request.permission)]
    case .session(let request):
      if request.op == "create" { return [RequiredPermission(.sessionWrite(request.session.node))] }
      return state.permissions(toEndSession: request.session.id)
    case .preparedQuery(let request): return request.requiredPermissions(in: state)
    case .txn(let request):
      var transaction = TxnPermissions(state)
      return request.ops.flatMap { transaction.permissions(for: $0) }
    case .configEntry(let request):
      let entry = request.entry
      return [RequiredPermission(entry.kind.writeRight(entry.name))]
        + (entry.hasProxyCode ? [RequiredPermission(.meshWrite)] : [])
        + entry.referredServices.map { RequiredPermission(.serviceRead($0)) }
    case .intention(let request): return request.requiredPermissions(in: state)
    case .coordinates(let batch): return batch.map { RequiredPermission(.nodeWrite($0.node)) }
    case .accessControl: return [RequiredPermission(.aclWrite)]
    // It may take addresses from any other service.
    case .manualAddresses: return [RequiredPermission(.meshWrite)]
    case .autopilot, .certificateAuthority, .leafIndex, .tombstone, .federationState, .systemMetadata, .carried,
      .ignored:
      return [RequiredPermission(.operatorWrite)]
    }
  }
}

extension StateSnapshot {
  /// The rights to end a session, and to delete what does not outlive it. Locks that are freed leave their keys as they are.
  func permissions(toEndSession id: String) -> [RequiredPermission] {
    guard let session = session(id).value?.value else { return [] }
    let deletesKeys = session.behavior == SessionBehavior.delete
    let keys = deletesKeys ? keys(lockedBy: session.id).map { Permission.keyWrite($0.value.key) } : []
    let queries = preparedQueries(boundTo: session.id).filter(\.hasName).map { Permission.queryWrite($0.name) }
    return [RequiredPermission(.sessionWrite(session.node))]
      + (keys + queries).map { RequiredPermission($0, isHidden: true) }
  }
}

extension KVSRequest {
  fileprivate var permission: Permission {
    op == KVOp.deleteTree.rawValue ? .keyWritePrefix(dirEnt.key) : .keyWrite(dirEnt.key)
  }
}

extension PreparedQueryRequest {
  /// Queries that are only known by their id belong to whoever knows it.
  fileprivate func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    var names = op == PreparedQueryOp.delete.rawValue ? [] : [query]
    if let stored = state.preparedQuery(query.id).value?.value { names.append(stored) }
    return names.filter(\.hasName).map { RequiredPermission(.queryWrite($0.name)) }
  }
}

extension IntentionRequest {
  /// An intention is part of the entry of its destination, which may be known by the id of the intention alone.
  fileprivate func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    guard let mutation else { return [RequiredPermission(.intentionWrite("*"))] }
    var names = [mutation.destination.name].filter { !$0.isEmpty }
    if !mutation.id.isEmpty, let stored = state.intention(id: mutation.id).value?.destinationName,
      !names.contains(stored)
    {
      names.append(stored)
    }
    return names.map { RequiredPermission(.intentionWrite($0), isHidden: true) }
  }
}
