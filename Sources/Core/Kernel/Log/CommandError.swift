import Model

/// Why a command cannot be decoded, or must not be logged.
package enum CommandError: Error, Equatable, CustomStringConvertible {
  /// An unknown command type that is not ignorable.
  case unknownCommand(type: UInt8)
  /// An unknown kind of config entry.
  case unknownKind(String)
  case unknownField(UnknownField)
  /// See `DataFormat.refusal`.
  case newerFormat(String)
  case emptyCommand
  case malformedCommand(type: UInt8, MessagePackError)
  /// An invalid protobuf command.
  case malformedMessage(type: UInt8, ProtobufError)
  /// A protobuf command that changes nothing.
  case commandWithoutChange(type: UInt8)
  /// A registration that exceeds the limits for its parts.
  case tooManyParts(String)

  package var description: String {
    switch self {
    case .unknownCommand(let type): "unknown command type \(type)"
    case .unknownKind(let kind): "unknown kind of config entry \(kind.goQuoted)"
    case .unknownField(let field): field.description
    case .emptyCommand: "empty command"
    case .malformedCommand(let type, let error): "command of type \(type) does not decode: \(error)"
    case .malformedMessage(let type, let error): "command of type \(type) does not decode: \(error)"
    case .commandWithoutChange(let type): "command of type \(type) does not say what it changes"
    case .tooManyParts(let reason), .newerFormat(let reason): reason
    }
  }

  /// Whether the command may be valid for another release.
  package var isOfAnotherRelease: Bool {
    switch self {
    case .unknownCommand, .unknownKind, .unknownField, .newerFormat: true
    default: false
    }
  }

  /// Advice for operators whose log contains such a command.
  package var advice: String {
    if case .unknownCommand(let type) = self, type == Self.enterpriseArea || type >= SnapshotRecord.firstEnterprise {
      return "It belongs to Consul Enterprise, whose servers cannot be in one cluster with this one."
    }
    return "A server of another release wrote it. Nothing is lost: install a release that knows it, "
      + "and start this server again on the same data directory."
  }

  /// A command type of Consul Enterprise, below its other types.
  private static let enterpriseArea: UInt8 = 10
}
