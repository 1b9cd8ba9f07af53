import Model
import ProconsulAuthorization
import ProconsulStore

// ACL enforcement for reads: the permissions that a query requires, and the filtering of its result. It runs on the
// server that executes the query, so it covers HTTP, DNS and RPC alike.

/// A query result after ACL filtering.
package struct LimitedResult<Value: Sendable>: Sendable {
  package var result: QueryResult<Value>
  /// Whether ACLs removed something. Always false for anonymous readers.
  package var isFiltered = false
  /// Whether the response includes query metadata, such as its index.
  package var includesMetadata = true

  package init(_ result: QueryResult<Value>, isFiltered: Bool = false, includesMetadata: Bool = true) {
    self.result = result
    self.isFiltered = isFiltered
    self.includesMetadata = includesMetadata
  }
}

extension Answer {
  package init(_ found: LimitedResult<Reply>) {
    self.init(value: found.result.value, index: found.includesMetadata ? max(found.result.index, 1) : 1)
    isFiltered = found.isFiltered
    knownLeader = found.includesMetadata
  }
}

extension ReadQuery {
  package func permission(_ reader: Reader) -> Permission? { nil }

  package func immediateAnswer(_ state: StateSnapshot, in scope: Scope, for reader: Reader?) throws(ServerError)
    -> Answer<Reply>
  {
    let found = try answer(state, in: scope, for: reader)
    count(found.result.value)
    return Answer(found)
  }

  /// Evaluates the query and filters the result by the reader's permissions.
  ///
  /// - Parameter reader: nil if ACLs are disabled.
  /// - Throws: `ServerError.denied` if the reader lacks a permission that the whole query requires.
  package func answer(_ state: StateSnapshot, for reader: Reader?) throws(ServerError) -> LimitedResult<Reply> {
    var found: LimitedResult<Reply>
    if let reader {
      if let permission = permission(reader) { try reader.require(permission) }
      found = try evaluate(state, for: reader)
    } else {
      found = LimitedResult(evaluate(state))
    }
    found.result.index = max(found.result.index, state.restoredAt)
    if !includesMetadata(found.result.value) { found.includesMetadata = false }
    return found
  }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) throws(ServerError) -> LimitedResult<Reply> {
    var result = evaluate(state)
    if reader.isUnlimited { return LimitedResult(result) }
    let isFiltered = try limit(&result.value, to: reader)
    return LimitedResult(result, isFiltered: isFiltered && !reader.isAnonymous)
  }
}

/// A query that requires one permission and whose result is not filtered.
package protocol SinglePermissionQuery: ReadQuery {
  var requiredPermission: Permission { get }
}

extension SinglePermissionQuery {
  package func permission(_ reader: Reader) -> Permission? { requiredPermission }
  package func limit(_ reply: inout Reply, to reader: Reader) -> Bool { false }
}

// MARK: Filtering results

/// A value whose visibility depends on ACLs.
package protocol Guarded {
  func isVisible(to reader: Reader) -> Bool
  /// A protocol requirement, so that the loop is specialised for each type. A generic loop would copy each element.
  static func areVisible(_ list: [Self], to reader: Reader) -> Bool
}

extension Guarded {
  @inlinable package static func areVisible(_ list: [Self], to reader: Reader) -> Bool {
    list.withUnsafeBufferPointer { elements in elements.indices.allSatisfy { elements[$0].isVisible(to: reader) } }
  }
}

/// A result whose elements are filtered by ACLs one by one.
package protocol GuardedReply {
  /// Removes what the reader may not see.
  /// - Returns: whether anything was removed.
  mutating func limit(to reader: Reader) -> Bool
}

extension ReadQuery where Reply: GuardedReply {
  package func limit(_ reply: inout Reply, to reader: Reader) throws(ServerError) -> Bool { reply.limit(to: reader) }
}

extension Array: GuardedReply where Element: Guarded {
  package mutating func limit(to reader: Reader) -> Bool {
    // The list is copied only if something has to be removed.
    if Element.areVisible(self, to: reader) { return false }
    removeAll { !$0.isVisible(to: reader) }
    return true
  }
}

extension Optional: GuardedReply where Wrapped: Guarded {
  package mutating func limit(to reader: Reader) -> Bool {
    guard let value = self, !value.isVisible(to: reader) else { return false }
    self = nil
    return true
  }
}

extension Row: Guarded where Value: Guarded {
  package func isVisible(to reader: Reader) -> Bool {
    withExtendedLifetime(self) { address.pointee.isVisible(to: reader) }
  }
}
