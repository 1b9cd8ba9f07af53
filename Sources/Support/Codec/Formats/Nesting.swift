/// The nesting limits of all codecs.
///
/// A client's input is decoded many times: as JSON on arrival, as MessagePack by every server that applies it or
/// restores a snapshot, and from responses in JSON, MessagePack or Protocol Buffers. Each time it is wrapped in more
/// levels, such as a service in an operation in a transaction. So each limit leaves a margin below the next, and
/// whatever was accepted once stays readable: `written` < `logged` < `applied` < `readable`.
public enum Nesting {
  /// User input: request bodies, configuration files and service definitions.
  public static let written = 64
  /// Commands that a leader logs, and registrations that an agent persists. Their envelope adds a few levels.
  public static let logged = written + 32
  /// Commands that servers apply. It must never change: all servers have to agree on it, and logs and snapshots of
  /// earlier releases contain values this deep.
  public static let applied = 128
  /// Responses and snapshots, which wrap applied values.
  public static let readable = applied + 32
  /// Protocol Buffers messages, where each level of a dynamic value takes up to three.
  static let messages = 3 * readable
}

/// Limits for parsing a document. The caller limits its size.
public struct TextLimits: Sendable, Equatable {
  /// The maximum nesting of lists and objects.
  public var depth: Int
  /// The maximum number of values, including nested ones. Each takes many times the memory of its source text.
  public var values: Int

  public init(depth: Int, values: Int = .max) {
    self.depth = depth
    self.values = values
  }

  /// For external input.
  public static let request = TextLimits(depth: Nesting.written, values: 100_000)
  /// For responses of other agents, which wrap earlier input.
  public static let answer = TextLimits(depth: Nesting.readable)
}
