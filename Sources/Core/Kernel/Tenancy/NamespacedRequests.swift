import Model
import ProconsulStore

/// A query about what each namespace has to itself. It is evaluated on the tables of the namespace that was asked for, and its
/// reader has the token's permissions there.
package protocol NamespacedQuery: ReadQuery {}

extension NamespacedQuery {
  package static var isNamespaced: Bool { true }
}

/// A query about what each partition has to itself. It is evaluated on the tables of that partition's default namespace.
package protocol PartitionedQuery: ReadQuery {}

extension PartitionedQuery {
  package static var isPartitioned: Bool { true }
}

package protocol PartitionedWrite: WriteRequest {}

extension PartitionedWrite {
  package static var isPartitioned: Bool { true }
}

/// A write about what each namespace has to itself. Its command is applied in that namespace.
package protocol NamespacedWrite: WriteRequest {}

extension NamespacedWrite {
  package static var isNamespaced: Bool { true }
}

extension NamespacedQuery where Reply: RangeReplaceableCollection {
  package static func joined(_ parts: [Reply]) -> Reply? { Reply(parts.joined()) }
}

extension ServerError {
  package static func notNamespaced(_ method: String) -> ServerError {
    .invalid("\(method) does not apply to an individual namespace")
  }
}

extension Scope {
  /// No namespace or partition can have this name.
  fileprivate static let impossibleName = "-"
}

extension StateSnapshot {
  /// A namespace as a reader may know it. To an outsider it is empty, so that no index, count or error tells of it.
  package func `in`(_ scope: Scope, for reader: Reader?) -> StateSnapshot {
    guard let reader, reader.isOutsider else { return self.in(scope) }
    return reader.isOutsideOfPartition ? nowhere : self.in(scope.with(namespace: Scope.impossibleName))
  }

  /// An empty partition.
  fileprivate var nowhere: StateSnapshot { self.in(Scope(partition: Scope.impossibleName)) }
}

extension ReadQuery {
  /// Answers the query in one namespace or in all.
  ///
  /// - Parameter reader: with the permissions in `scope`.
  @inline(__always)
  package func answer(_ state: StateSnapshot, in scope: Scope, for reader: Reader?) throws(ServerError)
    -> LimitedResult<Reply>
  {
    if scope.isDefault, reader?.isOutsider != true, importer == nil { return try answer(state, for: reader) }
    return try answerElsewhere(state, scope, for: reader)
  }

  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package func answerElsewhere(_ state: StateSnapshot, _ scope: Scope, for reader: Reader?) throws(ServerError)
    -> LimitedResult<Reply>
  {
    guard Self.isNamespaced else {
      guard scope.isDefault || (Self.isPartitioned && scope.isDefaultNamespace) else {
        throw .notNamespaced(Self.method)
      }
      let isHidden = Self.isPartitioned && reader?.isOutsideOfPartition == true
      return try answer(from: isHidden ? state.nowhere : state.in(scope), for: reader)
    }
    if scope.isAllNamespaces { return try answerInAll(state.in(scope.defaultNamespace), for: reader) }
    // Rules name the namespaces of this cluster, not those of a peer.
    if !peerOfCatalog.isEmpty, reader?.mayReadPeers == true { return try answer(from: state.in(scope), for: nil) }
    if let found = try answerToImporter(state, scope, for: reader) { return found }
    return try answer(from: state.in(scope, for: reader), for: reader)
  }

  private func answer(from state: StateSnapshot, for reader: Reader?) throws(ServerError) -> LimitedResult<Reply> {
    var found = try answer(state, for: reader)
    found.result.watch = found.result.watch.map { $0.in(state.scope) }
    return found
  }

  /// The answer to another partition, which sees what is exported to it; nil for readers who go by their own permissions.
  private func answerToImporter(_ state: StateSnapshot, _ scope: Scope, for reader: Reader?) throws(ServerError)
    -> LimitedResult<Reply>?
  {
    let home = importer.map(Scope.init(partition:)) ?? (reader?.isUnlimited == false ? reader?.ownScope : nil)
    guard let home, !home.isInSamePartition(as: scope),
      let isExported = isExported(to: home.partition, by: state.in(scope))
    else { return nil }
    var found: LimitedResult<Reply>
    if isExported, reader?.mayImport(into: home) ?? true {
      found = try answer(from: state.in(scope), for: nil)
    } else if importer == nil {
      found = try answer(from: state.in(scope, for: reader), for: reader)
    } else {
      found = try answer(from: state.nowhere, for: nil)
    }
    found.result.followExports(in: state)
    return found
  }

  /// Leaves out the namespaces in which the reader may not ask, and is refused if that is all of them.
  @inline(never)
  private func answerInAll(_ state: StateSnapshot, for reader: Reader?) throws(ServerError) -> LimitedResult<Reply> {
    var parts: [LimitedResult<Reply>] = []
    var refusal: ServerError?
    for scope in state.tables.scopes {
      let reader = reader?.in(scope)
      // The default namespace has the nodes, which outsiders may read too.
      if reader?.isOutsider == true, !scope.isDefaultNamespace { continue }
      do throws(ServerError) {
        parts.append(
          try (scope.isDefaultNamespace ? self : withoutNodes).answer(from: state.in(scope, for: reader), for: reader))
      } catch {
        guard error.isRefusal else { throw error }
        refusal = refusal ?? error
      }
    }
    if parts.isEmpty, let refusal { throw refusal }
    guard let value = Self.joined(parts.map(\.result.value)) else {
      throw .invalid("\(Self.method) cannot read all namespaces at once")
    }
    let index = parts.reduce(state.tables.removalIndex) { max($0, $1.result.index) }
    return LimitedResult(
      QueryResult(index: index, value: value, watch: parts.flatMap(\.result.watch) + [.namespaces]),
      isFiltered: parts.contains(where: \.isFiltered))
  }
}
