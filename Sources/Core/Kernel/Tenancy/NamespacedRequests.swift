package import Model
package import ProconsulStore

/// A query about what each namespace has to itself. It is evaluated on the tables of the namespace that was asked for, and its
/// reader has the token's permissions there.
package protocol NamespacedQuery: ReadQuery {}

extension NamespacedQuery {
  package static var isNamespaced: Bool { true }
}

/// The same for a write. Its command is applied in that namespace.
package protocol NamespacedWrite: WriteRequest {}

extension NamespacedWrite {
  package static var isNamespaced: Bool { true }
}

extension NamespacedQuery where Reply: RangeReplaceableCollection {
  package static func joined(_ parts: [Reply]) -> Reply? { Reply(parts.joined()) }
}

extension ServerError {
  package static func notNamespaced(_ method: String) -> ServerError {
    .invalid("\(method) is not about one namespace")
  }
}

extension Scope {
  /// No namespace can have this name.
  fileprivate static let nowhere = Scope(namespace: "-")
}

extension StateSnapshot {
  /// A namespace as a reader may know it. To an outsider it is empty, so that no index, count or error tells of it.
  package func `in`(_ scope: Scope, for reader: Reader?) -> StateSnapshot {
    self.in(reader?.isOutsider == true ? .nowhere : scope)
  }
}

extension ReadQuery {
  /// Answers the query in one namespace or in all.
  ///
  /// - Parameter reader: with the permissions in `scope`.
  @inline(__always)
  package func answer(_ state: StateSnapshot, in scope: Scope, for reader: Reader?) throws(ServerError)
    -> LimitedResult<Reply>
  {
    if scope.isDefault, reader?.isOutsider != true || !Self.isNamespaced { return try answer(state, for: reader) }
    guard Self.isNamespaced else { throw .notNamespaced(Self.method) }
    return try scope == .allNamespaces ? answerInAll(state, for: reader) : answerInOne(state, scope, for: reader)
  }

  @inline(never)
  private func answerInOne(_ state: StateSnapshot, _ scope: Scope, for reader: Reader?) throws(ServerError)
    -> LimitedResult<Reply>
  {
    let state = state.in(scope, for: reader)
    var found = try answer(state, for: reader)
    found.result.watch = found.result.watch.map { $0.in(state.scope) }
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
      if reader?.isOutsider == true, !scope.isDefault { continue }
      do throws(ServerError) {
        parts.append(try (scope.isDefault ? self : withoutNodes).answerInOne(state, scope, for: reader))
      } catch {
        guard error.isRefusal else { throw error }
        refusal = refusal ?? error
      }
    }
    if parts.isEmpty, let refusal { throw refusal }
    guard let value = Self.joined(parts.map(\.result.value)) else {
      throw .invalid("\(Self.method) cannot read all namespaces at once")
    }
    let index = parts.reduce(state.tables.index(of: IndexName.namespaceRemoval)) { max($0, $1.result.index) }
    return LimitedResult(
      QueryResult(index: index, value: value, watch: parts.flatMap(\.result.watch) + [.namespaces]),
      isFiltered: parts.contains(where: \.isFiltered))
  }
}
