package import Model
import ProconsulAuthorization
package import ProconsulStore

/// A `LogCommand` of any type.
package struct Command: Sendable, Equatable {
  /// Set in the type byte of commands that servers may ignore.
  package static let ignoreFlag = CommandOrigin.ignoreFlag

  package let body: any LogCommand

  package init(_ body: some LogCommand) { self.body = body }

  /// The body, if it has this type.
  package func `as`<Body: LogCommand>(_ type: Body.Type) -> Body? {
    // Comparing the types is much faster than a cast that fails.
    Swift.type(of: body) == type ? body as? Body : nil
  }

  package static func == (a: Command, b: Command) -> Bool { a.body.isEqual(to: b) }

  package var type: UInt8 { body.commandType.byte }

  /// What a server must support to apply this command correctly.
  package var features: [LogFeature] { body.commandType.isIgnorable ? [] : body.requiredFeatures }

  package func encode() -> [UInt8] {
    var writer = MessagePackWriter()
    body.encodeBody(&writer)
    return [type] + writer.bytes
  }
}

extension LogCommand {
  fileprivate func isEqual(to other: Command) -> Bool { self == other.as(Self.self) }
}

/// An unknown command that its writer has marked as ignorable.
package struct IgnoredCommand: LogCommand {
  private let number: UInt8

  package init(type: UInt8) { number = type & ~Command.ignoreFlag }

  package static var commandTypes: [CommandType] { [] }
  package var commandType: CommandType { CommandType(number, feature: nil, isIgnorable: true) }
  package init(type: UInt8, _ body: inout CommandBody) { self.init(type: type) }
  package func encodeBody(_ writer: inout MessagePackWriter) { writer.null() }
  package func apply(to transaction: inout StateTransaction) -> CommandResult { .done }
  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }
}

extension StateTransaction {
  /// Applies a log command. A failed command changes nothing.
  package mutating func apply(_ command: Command, index: UInt64, origin: CommandOrigin = .current) -> CommandResult {
    beginCommand(index: index, origin: origin)
    do {
      return try command.body.apply(to: &self)
    } catch {
      return .failed("\(error)")
    }
  }
}

extension StateStore {
  /// Applies one log command. A failed command changes nothing.
  @discardableResult
  package func apply(index: UInt64, _ command: Command) -> CommandResult {
    write { $0.apply(command, index: index) }
  }
}
