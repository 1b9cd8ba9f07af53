package import Model
import ProconsulBaseSubjects
import ProconsulKernel
package import ProconsulStore

extension StateTransaction {
  /// - Returns: true if a state was stored.
  mutating func apply(_ request: FederationStateRequest) throws(StateError) -> CommandResult {
    guard let state = request.state, !state.datacenter.isEmpty else { throw .missingDatacenter }
    let key = Key.of(state.datacenter)
    switch FederationStateRequest.Operation(rawValue: request.op) {
    case .upsert:
      var new = state
      new.createIndex = tables.federationStates[key]?.value.createIndex ?? index
      new.modifyIndex = index
      // A secondary datacenter keeps the index from the primary.
      if new.primaryModifyIndex == 0 { new.primaryModifyIndex = index }
      store(new)
      return .bool(true)
    case .delete:
      if tables.federationStates.remove(key, owner: owner) != nil { bumpIndex(IndexName.federationStates) }
      return .done
    case nil: throw .unknownOperation(kind: "federation state", operation: request.op)
    }
  }

  /// Stores a federation state unchanged.
  mutating func store(_ state: FederationState) {
    bumpIndex(IndexName.federationStates, to: state.modifyIndex)
    tables.federationStates.put(Row(state), owner: owner)
  }

}

extension StateSnapshot {
  /// The federation states, sorted by datacenter.
  package func federationStates() -> QueryResult<[Row<FederationState>]> {
    QueryResult(
      index: tables.index(of: IndexName.federationStates), value: Array(tables.federationStates.rows.values),
      watch: [.index(IndexName.federationStates)])
  }

  package func federationState(of datacenter: String) -> QueryResult<Row<FederationState>?> {
    let row = tables.federationStates[.of(datacenter)]
    return QueryResult(
      index: row?.value.modifyIndex ?? tables.index(of: IndexName.federationStates), value: row,
      watch: [.index(IndexName.federationStates)])
  }
}
