import Model
import ProconsulStore

/// The commands of all subjects, by type.
package struct CommandTable: Sendable {
  private var entries = [(type: CommandType, command: any LogCommand.Type)?](
    repeating: nil, count: Int(Command.ignoreFlag))

  package init(_ commands: [any LogCommand.Type]) {
    for command in commands {
      for type in command.commandTypes {
        precondition(
          entries[Int(type.number)] == nil && type.number != CommandEnvelope.type,
          "command type \(type.number) is registered twice")
        entries[Int(type.number)] = (type, command)
      }
    }
  }

  /// What a server must support to apply commands of a type; nil if all servers do.
  package func feature(ofType type: UInt8) -> LogFeature? {
    if type == CommandEnvelope.type { return .namespaces }
    if let entry = entries[Int(type & ~Command.ignoreFlag)] { return entry.type.feature }
    return LogFeature(name: "a command of type \(type)", consul: ReleaseNumber(1, 21))
  }

  /// - Throws: an error that `isOfAnotherRelease` for a command that other servers may know, which a server must neither skip nor
  ///   apply in part; any other for a command that is invalid on every server.
  package func decode(_ bytes: [UInt8], depthLimit: Int = Nesting.applied) throws(CommandError) -> Command {
    try bytes.withBytes { (buffer) throws(CommandError) in try decode(buffer, depthLimit: depthLimit) }
  }

  private func decodeEnvelope(_ bytes: UnsafeRawBufferPointer, depthLimit: Int) throws(CommandError) -> Command {
    var body = CommandBody(type: CommandEnvelope.type, bytes: bytes, depthLimit: depthLimit)
    let envelope: CommandEnvelope = try body.decode()
    if let field = body.unknownField { throw .unknownField(field) }
    var command = try envelope.command.bytes.withBytes { (inner) throws(CommandError) in
      try decode(inner, depthLimit: depthLimit, isEnveloped: true)
    }.in(envelope.scope)
    command.wasEnveloped = true
    return command
  }

  private func decode(_ bytes: UnsafeRawBufferPointer, depthLimit: Int, isEnveloped: Bool = false) throws(CommandError)
    -> Command
  {
    guard let first = bytes.first else { throw .emptyCommand }
    if first == CommandEnvelope.type, !isEnveloped {
      return try decodeEnvelope(UnsafeRawBufferPointer(rebasing: bytes.dropFirst()), depthLimit: depthLimit)
    }
    let type = first & ~Command.ignoreFlag
    guard let entry = entries[Int(type)] else {
      if first & Command.ignoreFlag == 0 { throw .unknownCommand(type: type) }
      return Command(IgnoredCommand(type: type))
    }
    var body = CommandBody(
      type: type, bytes: UnsafeRawBufferPointer(rebasing: bytes.dropFirst()), depthLimit: depthLimit)
    body.isEnveloped = isEnveloped
    let command = try entry.command.init(type: type, &body)
    // An ignorable command may also have unknown fields.
    if let field = body.unknownField, !entry.type.isIgnorable { throw .unknownField(field) }
    return Command(command)
  }
}

/// An encoded command that is safe to log. All commands become log entries through this type, because a log entry is permanent:
/// every server applies it, now and at every restart. So the encoded command is decoded again for verification, with stricter
/// limits than those of the servers.
package struct LoggableCommand: Sendable {
  package let bytes: [UInt8]

  /// Whether the command needs `LogFeature.namespaces`. For a command in the default namespace, only the encoding shows
  /// this.
  package var usesNamespaces: Bool { bytes.first == CommandEnvelope.type }

  /// - Parameter format: that of the state.
  /// - Throws: if the command must not be logged.
  package init(_ command: Command, format: DataFormat, in table: CommandTable) throws(CommandError) {
    if let problem = command.body.exceededLimit { throw .tooManyParts(problem) }
    var encoded = command.encode()
    if format == .unnumbered { encoded[0] = FirstRelease.marked(encoded[0]) }
    bytes = encoded
    if !command.body.alwaysDecodes { _ = try table.decode(bytes, depthLimit: Nesting.logged) }
  }
}
