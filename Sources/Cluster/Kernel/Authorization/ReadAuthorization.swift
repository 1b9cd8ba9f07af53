import Model
import ProconsulAuthorization
import ProconsulStore

// What readers need for each query, and what they see of its answer. Every face gets its answers from where this is asked:
// on the server that carries the query out.

/// An answer, and whether some of it was left out.
package struct LimitedResult<Value: Sendable>: Sendable {
  package var result: QueryResult<Value>
  /// As far as the reader may know it.
  package var isFiltered = false
  /// Whether the answer tells where it comes from.
  package var includesMetadata = true

  package init(_ result: QueryResult<Value>, isFiltered: Bool = false, includesMetadata: Bool = true) {
    self.result = result
    self.isFiltered = isFiltered
    self.includesMetadata = includesMetadata
  }
}

extension ReadQuery {
  package func permission(_ reader: Reader) -> Permission? { nil }

  /// The answer as the reader may see it.
  ///
  /// - Parameter reader: nil on servers without access control.
  /// - Throws: `ServerError.denied`, if there is no answer at all for them.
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

/// A query that one right is enough for, whatever its answer is.
package protocol SingleRightQuery: ReadQuery {
  var right: Permission { get }
}

extension SingleRightQuery {
  package func permission(_ reader: Reader) -> Permission? { right }
  package func limit(_ reply: inout Reply, to reader: Reader) -> Bool { false }
}

// MARK: Parts of answers

/// Something that not everyone may see.
package protocol Guarded {
  func isVisible(to reader: Reader) -> Bool
}

/// An answer that shows each of its parts to those who may see it.
package protocol GuardedReply {
  /// Takes out what the reader may not see.
  /// - Returns: whether there was anything.
  mutating func limit(to reader: Reader) -> Bool
}

extension ReadQuery where Reply: GuardedReply {
  package func limit(_ reply: inout Reply, to reader: Reader) throws(ServerError) -> Bool { reply.limit(to: reader) }
}

extension Array: GuardedReply where Element: Guarded {
  package mutating func limit(to reader: Reader) -> Bool {
    // A list of which nothing is taken out is not copied.
    guard contains(where: { !$0.isVisible(to: reader) }) else { return false }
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
  package func isVisible(to reader: Reader) -> Bool { value.isVisible(to: reader) }
}
