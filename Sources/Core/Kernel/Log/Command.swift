import Model
import ProconsulAuthorization
import ProconsulStore

/// A `LogCommand` of any type.
package struct Command: Sendable, Equatable {
  /// Set in the type byte of commands that servers may ignore.
  package static let ignoreFlag: UInt8 = 0x80

  package let body: any LogCommand
  /// The command's namespace. If nil, the request or task that proposes the command chooses it.
  package private(set) var chosenScope: Scope?
  /// Whether it was read from a `CommandEnvelope`.
  var wasEnveloped = false

  package init(_ body: some LogCommand) { self.body = body }

  /// The namespace in which the command is applied.
  package var scope: Scope { chosenScope ?? .default }

  /// The command placed in a namespace, unless it already has one.
  package func `in`(_ scope: Scope) -> Command {
    var command = self
    command.chosenScope = chosenScope ?? scope
    return command
  }

  /// The namespaces other than the default that the command writes to.
  package var writtenScopes: [Scope] { scope.isDefault ? body.otherScopes : [scope] + body.otherScopes }

  fileprivate var usesNamespaces: Bool { wasEnveloped || !scope.isDefault }

  /// The body, if it has this type.
  package func `as`<Body: LogCommand>(_ type: Body.Type) -> Body? {
    // Comparing the types is much faster than a cast that fails.
    Swift.type(of: body) == type ? body as? Body : nil
  }

  package static func == (a: Command, b: Command) -> Bool { a.scope == b.scope && a.body.isEqual(to: b) }

  package var type: UInt8 { body.commandType.byte }

  /// What a server must support to apply this command correctly.
  package var features: [LogFeature] {
    (usesNamespaces ? [.namespaces] : []) + (scope.isDefaultPartition ? [] : [.partitions])
      + (body.commandType.isIgnorable ? [] : body.requiredFeatures)
  }

  package func encode() -> [UInt8] {
    var writer = MessagePackWriter()
    // Enough for most commands.
    writer.reserve(960)
    body.encodeBody(&writer)
    guard usesNamespaces || writer.hasOptInField else { return [type] + writer.bytes }
    return [CommandEnvelope.type] + CommandEnvelope(scope: scope, command: Bytes([type] + writer.bytes)).messagePack
  }
}

extension LogCommand {
  fileprivate func isEqual(to other: Command) -> Bool { self == other.as(Self.self) }
}

/// The log encoding of a command that uses namespaces (wire/raft.md, "Commands in namespaces"). Servers without
/// namespace support stop at its unknown type, whereas they might skip an unknown field.
struct CommandEnvelope: Record {
  static let type: UInt8 = 59

  var scope = Scope.default
  /// The type byte and the body of the wrapped command.
  var command = Bytes()

  static let schema = Schema<CommandEnvelope>("CommandEnvelope") {
    $0.scope(\.scope, .omitEmptyOnWire)
    $0.field("Command", \.command)
  }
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
      let scopes = command.writtenScopes
      if scopes.isEmpty { return try command.body.apply(to: &self) }
      if !command.scope.isDefaultNamespace, command.body.isImport {
        return try importing(into: command.scope) { try command.body.apply(to: &$0) }
      }
      return try writing(into: scopes, isLimited: !command.body.isReplicated) {
        try $0.within(command.scope) { try command.body.apply(to: &$0) }
      }
    } catch {
      return .failed(ServerError(any: error))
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
