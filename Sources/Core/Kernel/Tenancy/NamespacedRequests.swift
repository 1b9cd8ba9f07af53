import ProconsulSystem
import Model
import ProconsulStore

/// A query for data that belongs to a namespace. It is evaluated on the tables of the requested namespace, with the
/// token's permissions in that namespace.
package protocol NamespacedQuery: ReadQuery {}

extension NamespacedQuery {
  package static var isNamespaced: Bool { true }
}

/// A query for data that belongs to a partition. It is evaluated on the tables of the partition's default namespace.
package protocol PartitionedQuery: ReadQuery {}

extension PartitionedQuery {
  package static var isPartitioned: Bool { true }
}

package protocol PartitionedWrite: WriteRequest {}

extension PartitionedWrite {
  package static var isPartitioned: Bool { true }
}

/// A write of data that belongs to a namespace. Its command is applied in that namespace.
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
  /// A namespace as the reader is allowed to see it. It is empty for a token without any permission there, so that no
  /// index, count or error reveals anything about it.
  package func `in`(_ scope: Scope, for reader: Reader?) -> StateSnapshot {
    guard let reader, reader.isOutsider else { return self.in(scope) }
    return reader.isOutsideOfPartition ? nowhere : self.in(scope.with(namespace: Scope.impossibleName))
  }

  /// An empty partition.
  fileprivate var nowhere: StateSnapshot { self.in(Scope(partition: Scope.impossibleName)) }
}

extension ReadQuery {
  /// Evaluates the query in one namespace or in all.
  ///
  /// - Parameter reader: the caller, with its permissions in `scope`.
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
    // ACL rules refer to the namespaces of this cluster, not to those of a peer.
    if !peerOfCatalog.isEmpty, reader?.mayReadPeers == true { return try answer(from: state.in(scope), for: nil) }
    if let found = try answerToImporter(state, scope, for: reader) { return found }
    return try answer(from: state.in(scope, for: reader), for: reader)
  }

  private func answer(from state: StateSnapshot, for reader: Reader?) throws(ServerError) -> LimitedResult<Reply> {
    var found = try answer(state, for: reader)
    found.result.watch = found.result.watch.map { $0.in(state.scope) }
    return found
  }

  /// The result for a reader in another partition, which sees only what is exported to it; nil if the reader's own
  /// permissions decide.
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

  /// Evaluates the query in all namespaces, and omits those that deny the reader. Fails only if all of them deny it.
  @inline(never)
  private func answerInAll(_ state: StateSnapshot, for reader: Reader?) throws(ServerError) -> LimitedResult<Reply> {
    checkInvariant(
      state.scope.isDefaultNamespace, "a read of all namespaces starts from the partition's default namespace")
    var parts: [LimitedResult<Reply>] = []
    var refusal: ServerError?
    for scope in state.tables.scopes {
      let reader = reader?.in(scope)
      // The default namespace holds the nodes, which a token may read without any permission in that namespace.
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
