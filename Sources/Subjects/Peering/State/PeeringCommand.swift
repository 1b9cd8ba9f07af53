import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// The log commands about peerings. Their bodies are protobuf messages (wire/peering.md, "In the log").
enum PeeringCommand: LogCommand {
  /// At least one of the two is set.
  case write(Peering?, SecretsChange?)
  case delete(name: String)
  case terminate(id: String)
  case writeBundle(TrustBundle)
  case deleteBundle(peer: String)
  case secrets(SecretsChange)

  private struct WriteBody: ProtobufMessage {
    var peering: Peering?
    var secrets: SecretsChange?

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.peering)
      $0.field(2, \.secrets)
    }
  }

  private struct NameBody: ProtobufMessage {
    var name = ""

    static let layout = ProtobufLayout<Self> { $0.field(1, \.name) }
  }

  private struct BundleBody: ProtobufMessage {
    var bundle: TrustBundle?

    static let layout = ProtobufLayout<Self> { $0.field(1, \.bundle) }
  }

  static let commandTypes = (35...40).map { CommandType($0, feature: .peerings) }

  var commandType: CommandType {
    let number: UInt8 =
      switch self {
      case .write: 35
      case .delete: 36
      case .terminate: 37
      case .writeBundle: 38
      case .deleteBundle: 39
      case .secrets: 40
      }
    return CommandType(number, feature: .peerings)
  }

  init(type: UInt8, _ body: inout CommandBody) throws(CommandError) {
    let command: Self?
    do throws(ProtobufError) {
      command = try Self.decode(type, body.bytes)
    } catch {
      throw .malformedMessage(type: type, error)
    }
    guard let command else { throw .commandWithoutChange(type: type) }
    self = command
  }

  private static func decode(_ type: UInt8, _ bytes: UnsafeRawBufferPointer) throws(ProtobufError) -> Self? {
    switch type {
    case 35:
      let body = try WriteBody(protobuf: bytes)
      let secrets = body.secrets?.isEmpty == false ? body.secrets : nil
      return body.peering == nil && secrets == nil ? nil : .write(body.peering, secrets)
    case 36: return .delete(name: try NameBody(protobuf: bytes).name)
    case 37: return .terminate(id: try NameBody(protobuf: bytes).name)
    case 38: return try BundleBody(protobuf: bytes).bundle.map { .writeBundle($0) }
    case 39: return .deleteBundle(peer: try NameBody(protobuf: bytes).name)
    default:
      let change = try SecretsChange(protobuf: bytes)
      return change.isEmpty ? nil : .secrets(change)
    }
  }

  func encodeBody(_ writer: inout MessagePackWriter) {
    switch self {
    case .write(let peering, let secrets): writer.raw(WriteBody(peering: peering, secrets: secrets).protobuf())
    case .delete(let name), .terminate(let name), .deleteBundle(let name): writer.raw(NameBody(name: name).protobuf())
    case .writeBundle(let bundle): writer.raw(BundleBody(bundle: bundle).protobuf())
    case .secrets(let change): writer.raw(change.protobuf())
    }
  }

  func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    try transaction.attempt { (transaction) throws(PeeringError) in try transaction.execute(self) }
    return .done
  }

  func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] { [RequiredPermission(.peeringWrite)] }
}
