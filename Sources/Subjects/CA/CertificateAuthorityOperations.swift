package import Model
import ProconsulKernel
package import ProconsulStore

extension StateTransaction {
  /// - Returns: for a check-and-set, whether the index matched; for a new serial number, the number.
  mutating func apply(_ request: CARequest) -> CommandResult {
    switch CARequest.Operation(rawValue: request.op) {
    case .setConfiguration: return setConfiguration(request)
    case .setRoots: return setRoots(request)
    case .setRootsAndConfiguration:
      // Both are changed, or neither.
      guard isExpected(request.config), request.index == tables.index(of: IndexName.caRoots) else {
        return .bool(false)
      }
      let result = setRoots(request)
      if result == .bool(true), let new = request.config { store(new) }
      return result
    case .setProviderState:
      guard var state = request.providerState else { return .failed("the command has no provider state") }
      let old = tables.caProviderStates[state.id]?.value
      state.createIndex = old?.createIndex ?? index
      state.modifyIndex = index
      tables.caProviderStates[state.id] = Row(state)
      bumpIndex(IndexName.caProvider)
      return .bool(true)
    case .deleteProviderState:
      guard let id = request.providerState?.id else { return .failed("the command has no provider state") }
      if tables.caProviderStates.removeValue(forKey: id) != nil { bumpIndex(IndexName.caProvider) }
      return .bool(true)
    case .incrementSerial:
      // The first serial number is above every index that the provider has used.
      let last = tables.index(of: IndexName.caSerial)
      let next = (last > 0 ? last : tables.index(of: IndexName.caProvider)) &+ 1
      setIndex(IndexName.caSerial, next)
      return .number(next)
    case nil: return .failed("unknown CA operation '\(request.op)'")
    }
  }

  private func isExpected(_ new: CAConfiguration?) -> Bool {
    guard let new, new.modifyIndex != 0 else { return true }
    return tables.caConfiguration?.value.modifyIndex == new.modifyIndex
  }

  private mutating func setConfiguration(_ request: CARequest) -> CommandResult {
    guard let new = request.config else { return .failed("the request has no CA configuration") }
    guard isExpected(new) else { return .bool(false) }
    store(new)
    return .bool(true)
  }

  private mutating func store(_ configuration: CAConfiguration) {
    var new = configuration
    let old = tables.caConfiguration?.value
    if new.clusterID.isEmpty, let old { new.clusterID = old.clusterID }
    new.createIndex = old?.createIndex ?? index
    new.modifyIndex = index
    tables.caConfiguration = Row(new)
  }

  private mutating func setRoots(_ request: CARequest) -> CommandResult {
    guard request.index == tables.index(of: IndexName.caRoots) else { return .bool(false) }
    guard request.roots.count(where: { $0.value.active }) == 1 else {
      return .failed("the command must mark exactly one CA root as active")
    }
    guard request.roots.allSatisfy({ !$0.value.id.isEmpty }) else { return .failed("a CA root has no ID") }
    let old = Dictionary(tables.caRoots.map { ($0.value.id, $0.value) }, uniquingKeysWith: { first, _ in first })
    tables.caRoots = sortedByID(
      request.roots.map { row in
        var root = row.value
        root.createIndex = old[root.id]?.createIndex ?? index
        root.modifyIndex = index
        return Row(root)
      })
    bumpIndex(IndexName.caRoots)
    return .bool(true)
  }

  // MARK: Snapshots

  mutating func restore(_ root: CARoot) {
    tables.caRoots = sortedByID(tables.caRoots.filter { $0.value.id != root.id } + [Row(root)])
    bumpIndex(IndexName.caRoots, to: root.modifyIndex)
  }

  mutating func restore(_ state: CAProviderState) {
    tables.caProviderStates[state.id] = Row(state)
    bumpIndex(IndexName.caProvider, to: state.modifyIndex)
  }
}

extension StateSnapshot {
  /// The CA roots, sorted by id.
  package var caRoots: QueryResult<[Row<CARoot>]> {
    QueryResult(
      index: tables.index(of: IndexName.caRoots), value: tables.caRoots, watch: [.index(IndexName.caRoots)])
  }

  package var activeCARoot: CARoot? { tables.caRoots.first { $0.value.active }?.value }

  /// Nil until a leader has initialized the CA.
  package var caConfiguration: CAConfiguration? { tables.caConfiguration?.value }

  /// When a leaf certificate that is signed now expires at the latest; nil if the mesh has no CA.
  package func leafExpiry(signedAt now: Timestamp) -> Timestamp? {
    guard activeCARoot != nil, let options = try? caConfiguration?.options else { return nil }
    return Timestamp(unixSeconds: now.unixSeconds + options.leafLifetime.wholeSeconds)
  }

  /// The built-in provider's state with this id.
  package func caProviderState(_ id: String) -> CAProviderState? { tables.caProviderStates[id]?.value }

  /// All states of the built-in provider, sorted by id.
  package var caProviderStates: [CAProviderState] {
    tables.caProviderStates.values.map(\.value).sorted { $0.id < $1.id }
  }
}

private func sortedByID(_ roots: [Row<CARoot>]) -> [Row<CARoot>] { roots.sorted { $0.value.id < $1.value.id } }
