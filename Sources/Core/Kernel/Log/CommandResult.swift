/// The result of a command.
package enum CommandResult: Sendable, Equatable {
  case done
  case bool(Bool)
  case text(String)
  case number(UInt64)
  /// A result that only the command's subject knows.
  case value(any Equatable & Sendable)
  /// The command was valid, but failed.
  case failed(ServerError)

  package static func failed(_ reason: String) -> CommandResult { .failed(.rejected(reason)) }

  /// The payload of `value`, if it has this type.
  package func `as`<Value>(_ type: Value.Type) -> Value? {
    guard case .value(let value) = self else { return nil }
    return value as? Value
  }

  /// Whether the command had its effect.
  ///
  /// - Throws: its error if it failed. `ServerError.rejected` gets `prefix` before its reason.
  package func success(prefix: String) throws(ServerError) -> Bool {
    switch self {
    case .done, .text, .number, .value: return true
    case .bool(let value): return value
    case .failed(.rejected(let reason)): throw .rejected(prefix + reason)
    case .failed(let error): throw error
    }
  }

  package static func == (a: CommandResult, b: CommandResult) -> Bool {
    switch (a, b) {
    case (.done, .done): true
    case (.bool(let a), .bool(let b)): a == b
    case (.text(let a), .text(let b)): a == b
    case (.failed(let a), .failed(let b)): a == b
    case (.number(let a), .number(let b)): a == b
    case (.value(let value), _): b.contains(value)
    default: false
    }
  }

  private func contains<Value: Equatable>(_ value: Value) -> Bool { self.as(Value.self) == value }
}
