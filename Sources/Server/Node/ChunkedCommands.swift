import Model
import ProconsulKernel
import ProconsulRaft

/// Reassembles commands that a leader split into several log entries because of their size (wire/raft.md, "Chunked commands").
/// A pure core.
struct ChunkedCommands {
  enum Outcome: Equatable {
    /// The entry is a complete command.
    case single
    /// More chunks are missing.
    case partial
    /// The last chunk has arrived: the whole command.
    case complete([UInt8])
    case malformed(String)
  }

  /// The position of a chunk.
  struct Place: Equatable {
    var operation: UInt64 = 0
    /// Starts at 0.
    var number: UInt64 = 0
    var count: UInt64 = 0
  }

  /// Limit of a whole command in bytes, far above the largest configurable value.
  private static let commandBytesMax = 1 << 30
  private static let piecesMax: UInt64 = 1 << 12
  /// The prefix that marks an entry as a checkpoint of log verification, not as a chunk.
  private static let verifierMagic: [UInt8] = [0x03, 0xA5, 0x92, 0x03, 0xD6, 0xF9, 0xD1, 0xAF]

  private(set) var commands: [UInt64: PartialCommand]
  private var term: Term
  private(set) var hasChanged = false

  init(_ commands: [UInt64: PartialCommand] = [:]) {
    self.commands = commands
    term = commands.values.flatMap { $0.pieces }.compactMap { $0?.term }.max() ?? 0
  }

  /// The incomplete commands, to be stored; nil if they have not changed since the last call.
  mutating func changes() -> [UInt64: PartialCommand]? {
    guard hasChanged else { return nil }
    hasChanged = false
    return commands
  }

  mutating func take(_ entry: LogEntry) -> Outcome {
    // A new leader does not continue the chunks of its predecessor; clients have to retry.
    if entry.term != term {
      term = entry.term
      if !commands.isEmpty {
        commands = [:]
        hasChanged = true
      }
    }
    if entry.extensions.isEmpty || Self.isCheckpoint(entry) { return .single }
    guard let place = Self.place(entry.extensions) else { return .malformed("its position cannot be decoded") }
    guard place.count > 0, place.count <= Self.piecesMax, place.number < place.count else {
      return .malformed("piece \(place.number) of \(place.count)")
    }
    let count = Int(place.count)
    var command = commands[place.operation] ?? PartialCommand(pieceCount: count)
    guard command.pieces.count == count else { return .malformed("its pieces count differently") }
    command.pieces[Int(place.number)] = PartialCommand.Piece(term: entry.term, data: entry.data)
    hasChanged = true
    if command.pieces.contains(where: { $0 == nil }) {
      commands[place.operation] = command
      return .partial
    }
    commands[place.operation] = nil
    let pieces = command.pieces.compactMap { $0?.data }
    guard pieces.reduce(0, { $0 + $1.count }) <= Self.commandBytesMax else { return .malformed("it is too long") }
    return .complete(Array(pieces.joined()))
  }

  private static func isCheckpoint(_ entry: LogEntry) -> Bool {
    entry.data.count == 2 && entry.data.first == 0xA9 && entry.extensions.count > 8
      && entry.extensions.starts(with: verifierMagic)
  }

  /// Decodes `{1: operation, 2: number, 3: count, 4: extensions of the whole command}` (protocol buffers).
  static func place(_ bytes: [UInt8]) -> Place? {
    guard let fields = try? ProtobufFields(bytes) else { return nil }
    return try? Place(operation: fields.number(1), number: fields.number(2), count: fields.number(3))
  }
}
