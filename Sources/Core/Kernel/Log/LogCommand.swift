import Logging
import Model
import ProconsulStore
import ProconsulTelemetry

/// The first byte of a command in the log (wire/raft.md part C).
package struct CommandType: Sendable {
  package let number: UInt8
  /// What a server must support to apply such commands; nil if all do.
  package let feature: LogFeature?
  /// Whether servers that do not know the type, or some of its fields, may skip them.
  package let isIgnorable: Bool

  package init(_ number: UInt8, feature: LogFeature?, isIgnorable: Bool = false) {
    self.number = number
    self.feature = feature
    self.isIgnorable = isIgnorable
  }

  package var byte: UInt8 { isIgnorable ? number | Command.ignoreFlag : number }
}

/// A change of the state, as stored in the log. Most commands are a `RecordCommand`.
package protocol LogCommand: Sendable, Equatable {
  /// The types that decode as this command.
  static var commandTypes: [CommandType] { get }
  var commandType: CommandType { get }
  /// - Parameter type: the number of one of `commandTypes`.
  init(type: UInt8, _ body: inout CommandBody) throws(CommandError)
  func encodeBody(_ writer: inout MessagePackWriter)

  /// Changes the state, in the same way on every server: no clocks, no random numbers. If it throws, it must have changed
  /// nothing, and the writer receives the error's description.
  func apply(to transaction: inout StateTransaction) throws -> CommandResult
  /// One permission for each record that it creates, changes or removes, and for each name of that record.
  func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission]

  /// What a server must support to apply it correctly. The default is the feature of its type.
  var requiredFeatures: [LogFeature] { get }
  /// What the servers of a secondary datacenter must support to replicate the records that it writes.
  var replicatedFeatures: [LogFeature] { get }
  /// The distinct namespaces that the command writes to, apart from its own and the default.
  var otherScopes: [Scope] { get }

  /// Which limit it exceeds, if any. Such a command is never logged.
  var exceededLimit: String? { get }
  /// Whether decoding cannot fail, so that it need not be tried before the command is logged.
  var alwaysDecodes: Bool { get }
  /// Whether operators need it to end an overload, so that it is never refused.
  var isEssential: Bool { get }
  /// How the command counts against its namespace's write rate. `state` is the view from that namespace.
  func rateClass(in state: StateSnapshot) -> RateClass
  /// Whether the command stores data that the primary datacenter has already accepted. No quota may reject it then.
  var isReplicated: Bool { get }
  /// Whether the command changes the catalog that is imported from a peer.
  var isImport: Bool { get }
  /// Its result if it would leave the state as it is, although Consul would assign a new index; otherwise nil.
  func resultWithoutChange(in state: StateSnapshot) -> CommandResult?
  /// Where the time to apply it is recorded.
  var applyMetric: MetricSample? { get }
  /// Called after it was applied.
  func log(_ result: CommandResult, index: UInt64, to logger: Logger)
}

extension LogCommand {
  package var requiredFeatures: [LogFeature] { commandType.feature.map { [$0] } ?? [] }
  package var replicatedFeatures: [LogFeature] { [] }
  package var exceededLimit: String? { nil }
  package var otherScopes: [Scope] { [] }
  package var alwaysDecodes: Bool { false }
  package var isEssential: Bool { false }
  package func rateClass(in state: StateSnapshot) -> RateClass { .ordinary }
  package var isReplicated: Bool { false }
  package var isImport: Bool { false }
  package func resultWithoutChange(in state: StateSnapshot) -> CommandResult? { nil }
  package var applyMetric: MetricSample? { nil }
  package func log(_ result: CommandResult, index: UInt64, to logger: Logger) {}
}

/// A command of one type, whose body is a record in MessagePack.
package protocol RecordCommand: LogCommand, FieldValue {
  static var commandType: CommandType { get }
}

extension RecordCommand {
  package static var commandTypes: [CommandType] { [commandType] }
  package var commandType: CommandType { Self.commandType }
  package init(type: UInt8, _ body: inout CommandBody) throws(CommandError) { self = try body.decode() }
  package func encodeBody(_ writer: inout MessagePackWriter) { encode(&writer) }
}

/// The bytes of a command after its type. Valid only during decoding.
package struct CommandBody {
  package let type: UInt8
  package let bytes: UnsafeRawBufferPointer
  let depthLimit: Int
  var isEnveloped = false
  /// The first field that `decode` skipped although it may matter.
  package private(set) var unknownField: UnknownField?

  package init(type: UInt8, bytes: UnsafeRawBufferPointer, depthLimit: Int) {
    self.type = type
    self.bytes = bytes
    self.depthLimit = depthLimit
  }

  /// Reads the body as MessagePack.
  package mutating func decode<Value: FieldValue>() throws(CommandError) -> Value {
    var reader = MessagePackReader(bytes, depthLimit: depthLimit)
    reader.acceptsOptInFields = isEnveloped
    defer { unknownField = reader.unknownField }
    do throws(MessagePackError) {
      return try Value(from: &reader)
    } catch {
      if case .unknownKind(let kind) = error { throw .unknownKind(kind) }
      throw .malformedCommand(type: type, error)
    }
  }
}

/// The durations of one command's operations, as a metric with the label `op`.
package struct OperationMetrics: Sendable {
  private let samples: [String: MetricSample]

  package init(_ name: String, _ operations: [String]) {
    samples = Dictionary(uniqueKeysWithValues: operations.map { ($0, Self.sample(name, $0)) })
  }

  package subscript(operation: String) -> MetricSample? { samples[operation] }

  /// Looks the metric up on every call; for rare commands only.
  package static func sample(_ name: String, _ operation: String) -> MetricSample {
    MetricsRegistry.shared.sample(name, [MetricLabel("op", operation)])
  }
}
