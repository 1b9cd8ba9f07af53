/// How deep lists and objects may lie in each other, in one place for every codec.
///
/// What a client writes is read many times: as JSON when it comes in, as MessagePack by every server that applies it and again
/// from each snapshot, and from answers in JSON, MessagePack or Protocol Buffers. Each time it lies inside something else: a
/// service in an operation in a transaction, an entry in a list in an answer. So each limit leaves room below the next, and what
/// is accepted once can be read for good:
///
///     written < logged < applied < readable
public enum Nesting {
  /// Bodies of requests, configuration files and definitions of services: what people and their programs write.
  public static let written = 64
  /// Commands that a leader logs, and registrations that an agent keeps on its disk. What wraps a body takes a few levels.
  public static let logged = written + 32
  /// Commands that servers apply. All servers have to agree on this, and logs and snapshots of earlier releases hold values
  /// up to here: it does not change.
  public static let applied = 128
  /// Whatever wraps an applied value: answers of all kinds, snapshots.
  public static let readable = applied + 32
  /// Messages in messages of Protocol Buffers, where a value without a fixed shape takes up to three for each of its levels.
  static let messages = 3 * readable
}

/// What reading a text may cost. The size of the text is the caller's part.
public struct TextLimits: Sendable, Equatable {
  /// Levels of lists and objects.
  public var depth: Int
  /// Values of any kind, those within lists and objects included. Each takes many times the memory that its text has.
  public var values: Int

  public init(depth: Int, values: Int = .max) {
    self.depth = depth
    self.values = values
  }

  /// For what comes from outside.
  public static let request = TextLimits(depth: Nesting.written, values: 100_000)
  /// For what a program of the cluster wrote, which wraps what came in once.
  public static let answer = TextLimits(depth: Nesting.readable)
}
