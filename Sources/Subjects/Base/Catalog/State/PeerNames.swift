package import ProconsulStore

extension Tables {
  /// The peers whose nodes and services the catalog may hold, sorted. Cluster peering keeps the list.
  package var peerNames: [String] {
    get { self[Schemas.peerNames] }
    set { self[Schemas.peerNames] = newValue }
  }
}

extension Schemas {
  fileprivate static let peerNames = StateKey(initially: [String]())
}

extension IndexName {
  package static let peerings = "peering"
}

extension StateSnapshot {
  var peerNames: QueryResult<[String]> { result(tables.peerNames, following: IndexName.peerings) }
}
