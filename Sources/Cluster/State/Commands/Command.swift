import Model

/// A change of the state, as stored in the log: a type byte and a body, usually in MessagePack (wire/raft.md part C).
package enum Command: Sendable, Equatable {
  case register(RegisterRequest)
  case deregister(DeregisterRequest)
  case kvs(KVSRequest)
  case session(SessionRequest)
  case tombstone(TombstoneRequest)
  case coordinates([NodeCoordinate])
  case preparedQuery(PreparedQueryRequest)
  case txn(TxnRequest)
  case autopilot(AutopilotSetConfigRequest)
  case accessControl(AccessControlCommand)
  case certificateAuthority(CARequest)
  case intention(IntentionRequest)
  case configEntry(ConfigEntryRequest)
  case federationState(FederationStateRequest)
  case systemMetadata(SystemMetadataRequest)
  case carried(CarriedCommand)
  /// Sets the manual virtual IPs of a service.
  case manualAddresses(ServiceVirtualIP)
  /// Assigns an index to a new leaf certificate.
  case leafIndex(CALeafRequest)
  /// An unknown command that its writer has marked as ignorable.
  case ignored(type: UInt8)

  /// Set in the type byte of ignorable commands, and as the mark of `CommandOrigin.current`.
  package static let ignoreFlag: UInt8 = 0x80
  /// A type of Consul Enterprise, below its other types.
  static let enterpriseArea: UInt8 = 10

  package var type: UInt8 {
    switch self {
    case .register: 0
    case .deregister: 1
    case .kvs: 2
    case .session: 3
    case .tombstone: 5
    case .coordinates: 6 | Self.ignoreFlag
    case .preparedQuery: 7
    case .txn: 8
    case .autopilot: 9
    case .accessControl(let command): command.type
    case .intention: 12
    case .certificateAuthority: 13
    case .leafIndex: 21 | Self.ignoreFlag
    case .configEntry: 22
    case .federationState: 30
    case .systemMetadata: 31
    case .carried(let command): command.type
    case .manualAddresses: 43
    case .ignored(let type): type | Self.ignoreFlag
    }
  }

  package func encode() -> [UInt8] {
    var writer = MessagePackWriter()
    switch self {
    case .register(let request): request.encode(&writer)
    case .deregister(let request): request.encode(&writer)
    case .kvs(let request): request.encode(&writer)
    case .session(let request): request.encode(&writer)
    case .tombstone(let request): request.encode(&writer)
    case .coordinates(let batch): batch.encode(&writer)
    case .preparedQuery(let request): request.encode(&writer)
    case .txn(let request): request.encode(&writer)
    case .autopilot(let request): request.encode(&writer)
    case .accessControl(let command): command.encode(&writer)
    case .certificateAuthority(let request): request.encode(&writer)
    case .leafIndex(let request): request.encode(&writer)
    case .intention(let request): request.encode(&writer)
    case .configEntry(let request): request.encode(&writer)
    case .federationState(let request): request.encode(&writer)
    case .systemMetadata(let request): request.encode(&writer)
    case .carried(let command): writer.raw(command.body)
    case .manualAddresses(let addresses): addresses.encode(&writer)
    case .ignored: writer.null()
    }
    return [type] + writer.bytes
  }

  /// - Throws: `StateError.malformedCommand`, `.malformedMessage`, `.commandWithoutChange` or `.emptyCommand` for a command
  ///   that is invalid on every server; `.unknownCommand`, `.unknownKind` or `.unknownField` for one that servers of another
  ///   release may know, which a server must neither skip nor apply in part.
  package init(
    decoding bytes: UnsafeRawBufferPointer, depthLimit: Int = Nesting.applied
  ) throws(StateError) {
    guard let first = bytes.first else { throw .emptyCommand }
    let type = first & ~Self.ignoreFlag
    let body = UnsafeRawBufferPointer(rebasing: bytes.dropFirst())
    if CarriedCommand.types.contains(type) {
      self = .carried(try CarriedCommand(type: type, body))
      return
    }
    var reader = MessagePackReader(body, depthLimit: depthLimit)
    do throws(MessagePackError) {
      switch type {
      case 0: self = .register(try RegisterRequest(from: &reader))
      case 1: self = .deregister(try DeregisterRequest(from: &reader))
      case 2: self = .kvs(try KVSRequest(from: &reader))
      case 3: self = .session(try SessionRequest(from: &reader))
      case 5: self = .tombstone(try TombstoneRequest(from: &reader))
      case 6: self = .coordinates(try [NodeCoordinate](from: &reader))
      case 7: self = .preparedQuery(try PreparedQueryRequest(from: &reader))
      case 8: self = .txn(try TxnRequest(from: &reader))
      case 9: self = .autopilot(try AutopilotSetConfigRequest(from: &reader))
      case 12: self = .intention(try IntentionRequest(from: &reader))
      case 13: self = .certificateAuthority(try CARequest(from: &reader))
      case 21: self = .leafIndex(try CALeafRequest(from: &reader))
      case 22: self = .configEntry(try ConfigEntryRequest(from: &reader))
      case 30: self = .federationState(try FederationStateRequest(from: &reader))
      case 31: self = .systemMetadata(try SystemMetadataRequest(from: &reader))
      case 43: self = .manualAddresses(try ServiceVirtualIP(from: &reader))
      default:
        if let command = try AccessControlCommand(type: type, &reader) {
          self = .accessControl(command)
        } else {
          self = .ignored(type: type)
        }
      }
    } catch {
      if case .unknownKind(let kind) = error { throw .unknownKind(kind) }
      throw .malformedCommand(type: type, error)
    }
    if case .ignored = self, first & Self.ignoreFlag == 0 { throw .unknownCommand(type: type) }
    // What a server may ignore as a whole, it may ignore in part.
    if let field = reader.unknownField, self.type & Self.ignoreFlag == 0 { throw .unknownField(field) }
  }

  package init(decoding bytes: some Collection<UInt8>, depthLimit: Int = Nesting.applied) throws(StateError) {
    let result: Result<Command, StateError> = Array(bytes).withUnsafeBytes { buffer in
      do throws(StateError) {
        return .success(try Command(decoding: buffer, depthLimit: depthLimit))
      } catch {
        return .failure(error)
      }
    }
    self = try result.get()
  }
}

/// An encoded command that is safe to log. All commands become log entries through this type, because a log entry is permanent:
/// every server applies it, now and at every restart. So the encoded command is decoded again for verification, with stricter
/// limits than those of the servers.
package struct LoggableCommand: Sendable {
  package let bytes: [UInt8]

  /// - Throws: `StateError.malformedCommand` or `.tooManyParts` if the command must not be logged.
  package init(_ command: Command, origin: CommandOrigin = .current) throws(StateError) {
    if let problem = command.excess { throw .tooManyParts(problem) }
    var encoded = command.encode()
    encoded[0] = origin.firstByte(ofType: command.type)
    bytes = encoded
    if !command.isReadableByConstruction { _ = try Command(decoding: bytes, depthLimit: Nesting.logged) }
  }
}

extension Command {
  /// KV commands are the most frequent, and decoding them cannot fail: `KVSRequest` has a fixed depth of three levels and
  /// contains only strings, bytes and numbers.
  fileprivate var isReadableByConstruction: Bool {
    switch self {
    case .kvs: true
    default: false
    }
  }

  fileprivate var excess: String? {
    switch self {
    case .register(let request): PartLimits.problem(request)
    case .txn(let request):
      request.ops.lazy.compactMap { $0.service.flatMap { PartLimits.problem($0.value.service) } }.first
    default: nil
    }
  }
}
