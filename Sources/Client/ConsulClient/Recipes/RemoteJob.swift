public import Model

/// A command for agents to run (`consul exec`), and the keys for it and its answers:
///
///     <prefix>/<session>/job                what to run
///     <prefix>/<session>/<node>/ack         the agent has started
///     <prefix>/<session>/<node>/out/00000   output in chunks; empty ones are heartbeats
///     <prefix>/<session>/<node>/exit        the exit code
///
/// A user event notifies the agents. All keys are locked by the caller's session and deleted with it.
public struct RemoteJob: Sendable, Equatable {
  /// The user event that announces jobs.
  public static let event = "_rexec"
  public static let defaultPrefix = "_rexec"

  /// A shell command; "" if a program or script is given.
  public var command = ""
  /// A program and its arguments, without a shell.
  public var arguments: [String] = []
  /// A shell script.
  public var script: [UInt8] = []
  /// How long the caller waits for an answer or heartbeat.
  public var wait = GoDuration.seconds(1)

  public init() {}

  /// - Throws: `ClientError.malformedResponse` for an invalid job.
  public init(_ bytes: [UInt8]) throws(ClientError) {
    guard let json = try? Dynamic(json: bytes), json.object != nil else {
      throw .malformedResponse("cannot decode the job")
    }
    command = try json.text("Command")
    arguments = try json.texts("Args")
    script = try json.bytes("Script")
    wait = GoDuration(nanoseconds: Int64(try json.integer("Wait")))
  }

  public var encoded: [UInt8] {
    var members = DynamicObject()
    if !command.isEmpty { members.append("Command", .string(command)) }
    if !arguments.isEmpty { members.append("Args", .array(arguments.map { .string($0) })) }
    if !script.isEmpty { members.append("Script", .string(Base64.encode(script))) }
    members.append("Wait", .int(wait.nanoseconds))
    return Dynamic.object(members).body
  }

  /// The location of a job in the key/value store.
  public struct Place: Sendable, Equatable {
    public var prefix: String
    public var session: String

    public init(prefix: String, session: String) {
      self.prefix = prefix
      self.session = session
    }

    /// Decodes the payload of an event; nil if it is invalid.
    public init?(payload: [UInt8]) {
      guard let json = try? Dynamic(json: payload), let session = json["Session"]?.string, !session.isEmpty,
        let prefix = try? json.text("Prefix")
      else { return nil }
      self.init(prefix: prefix, session: session)
    }

    public var payload: [UInt8] {
      Dynamic.object(DynamicObject([("Prefix", .string(prefix)), ("Session", .string(session))])).body
    }

    public var folder: String { "\(prefix)/\(session)/" }
    public var job: String { folder + "job" }
    public func ack(_ node: String) -> String { "\(folder)\(node)/ack" }
    public func exit(_ node: String) -> String { "\(folder)\(node)/exit" }
    public func output(_ node: String, _ number: Int) -> String {
      "\(folder)\(node)/out/" + String(number, radix: 16).leftPadded(to: 5)
    }
  }

  /// An answer from an agent.
  public enum Answer: Sendable, Equatable {
    case begun(node: String)
    case output(node: String, [UInt8])
    case ended(node: String, code: Int)

    /// Nil if the entry is not an answer.
    public init?(_ pair: KVPair, in place: Place) {
      guard pair.key.hasPrefix(place.folder) else { return nil }
      let parts = pair.key.dropFirst(place.folder.count).split(separator: "/", omittingEmptySubsequences: false)
      guard parts.count >= 2, case let node = String(parts[0]) else { return nil }
      switch (parts[1], parts.count) {
      case ("ack", 2): self = .begun(node: node)
      case ("out", 3): self = .output(node: node, pair.value)
      case ("exit", 2):
        guard let code = Int(String(decoding: pair.value, as: UTF8.self)) else { return nil }
        self = .ended(node: node, code: code)
      default: return nil
      }
    }
  }
}

/// The progress of a job.
public struct RemoteJobProgress: Sendable {
  private var seen: Set<String> = []
  public private(set) var begun: Set<String> = []
  public private(set) var codes: [String: Int] = [:]

  public init() {}

  /// Whether any agent has started but not finished.
  public var isRunning: Bool { begun.count > codes.count }
  public var hasFailures: Bool { codes.values.contains { $0 != 0 } }

  /// Processes the entries of a job and returns the new answers, sorted by key.
  public mutating func take(_ pairs: [KVPair], in place: RemoteJob.Place) -> [RemoteJob.Answer] {
    pairs.compactMap { pair in
      guard let answer = RemoteJob.Answer(pair, in: place), seen.insert(pair.key).inserted else { return nil }
      switch answer {
      case .begun(let node): begun.insert(node)
      case .ended(let node, let code): codes[node] = code
      case .output: break
      }
      return answer
    }
  }
}
