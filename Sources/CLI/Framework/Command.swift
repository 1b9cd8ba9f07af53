import ConsulClient
import ProconsulSnapshotArchive

/// A command with its help, flags and action.
struct Command: Sendable {
  /// `Usage: consul kv get [options] [KEY_OR_PREFIX]`
  let usage: String
  /// The description with examples, shown below the usage line.
  let about: String
  /// The flags for the connection to an agent; empty for commands that need none.
  var clientFlags: [AnyFlag] = []
  var flags: [AnyFlag] = []
  /// Whether the arguments are a program to run, which may have its own `-h` flag.
  var startsProgram = false
  /// What completion offers for the arguments.
  var argumentSource: ValueSource?
  var scopeCheck = ScopeCheck.refuses
  /// Runs the command and returns the exit code. Throws `CommandFailure` or `ClientError`.
  let run: @Sendable (Invocation) async throws -> Int32

  /// Parses the flags and runs the command.
  func perform(_ words: [String], environment: Environment, console: Console) async -> Int32 {
    if !startsProgram && Self.asksForHelp(words) {
      console.out(Help.page(of: self))
      return 0
    }
    var advice = Advice(environment: environment.all)
    func report(_ failure: CommandFailure) {
      console.err(failure.text)
      if let remedy = advice.after(failure) { console.err(remedy) }
    }
    do {
      let (values, arguments) = try FlagParser.parse(words, flags: clientFlags + flags)
      advice.flags = values.names
      if !startsProgram, !words.contains("--"),
        let warning = Advice.misplacedFlag(among: arguments, flags: clientFlags + flags)
      {
        console.warn(warning)
      }
      let invocation = Invocation(values: values, arguments: arguments, environment: environment, console: console)
      if takes(ClientFlags.partition) {
        try await invocation.checkScope(scopeCheck, includesNamespace: takes(ClientFlags.namespace))
      }
      return try await run(invocation)
    } catch FlagError.helpRequested {
      console.out(Help.page(of: self))
      return 0
    } catch let error as FlagError {
      console.err(error.text)
      console.err(Help.advice(after: error, in: self))
    } catch let failure as CommandFailure {
      if failure.helpOnOutput { console.out(Help.page(of: self)) }
      report(failure)
      if failure.showsHelp { console.err("\n" + Help.page(of: self)) }
      return failure.code
    } catch is CancellationError {
      return 1
    } catch {
      report(CommandFailure(describe(error)).caused(by: error))
    }
    return 1
  }

  /// The same command, with values for the completion of its arguments.
  func offering(_ source: ValueSource) -> Command {
    var command = self
    command.argumentSource = source
    return command
  }

  /// The same command, with a different check for unknown namespaces and partitions.
  func checkingScope(_ check: ScopeCheck) -> Command {
    var command = self
    command.scopeCheck = check
    return command
  }

  private func takes(_ flag: Flag<String?>) -> Bool { !clientFlags.isEmpty && flags.contains { $0.name == flag.name } }

  private static func asksForHelp(_ words: [String]) -> Bool {
    words.prefix { $0 != "--" }.contains { $0 == "-h" || $0 == "-help" || $0 == "--help" }
  }
}

/// The context of one run of a command.
struct Invocation: Sendable {
  let values: FlagValues
  /// The words after the flags.
  let arguments: [String]
  let environment: Environment
  let console: Console
  let hiddenResults: HiddenResults
  let pipedToken = PipedToken()
  /// The scope that a file or a service label names. It takes precedence over flags and the environment; see
  /// `within(file:)` and `placing(service:)`.
  var fileScope = NamedScope()

  init(values: FlagValues, arguments: [String], environment: Environment, console: Console) {
    self.values = values
    self.arguments = arguments
    self.environment = environment
    self.console = console
    hiddenResults = HiddenResults(console: console)
  }

  subscript<Value>(flag: Flag<Value>) -> Value {
    values[flag]
  }
}

/// The failure of a command, with its message and exit code.
struct CommandFailure: Error {
  let text: String
  var code: Int32 = 1
  /// Whether to print the command's help after the message.
  var showsHelp = false
  /// Whether to print the command's help to standard output before the message.
  var helpOnOutput = false
  /// Selects the advice. The text cannot, because it may quote the user's keys and names.
  private(set) var kind: FailureKind?

  init(_ text: String, code: Int32 = 1, showsHelp: Bool = false, helpOnOutput: Bool = false) {
    self.text = text
    self.code = code
    self.showsHelp = showsHelp
    self.helpOnOutput = helpOnOutput
  }

  init(_ prefix: String, because error: any Error, code: Int32 = 1) {
    self = CommandFailure("\(prefix): \(describe(error))", code: code).caused(by: error)
  }

  /// The failure to decode a file, which is worded like an agent's response to the same input.
  init(undecodable text: String) {
    self.init(text)
    if FailureKind(body: text) == .malformedDuration { kind = .malformedDuration }
  }

  /// The same failure, with the advice for an error.
  func caused(by error: any Error) -> CommandFailure {
    var failure = self
    failure.kind = (error as? CommandFailure)?.kind ?? FailureKind(error)
    if case SnapshotArchiveError.notCompressed = error { failure.kind = .notAnArchive }
    return failure
  }
}

/// The message for any error.
func describe(_ error: any Error) -> String {
  switch error {
  case let error as ClientError: error.description
  case let error as FileError: error.description
  case let error as CommandFailure: error.text
  case let error as FlagValueError: error.text
  default: plainReason(of: error)
  }
}

/// Runs `work` and converts its errors to failures prefixed with `prefix`, unless `exception` returns another one.
func explaining<Result>(
  _ prefix: String, _ work: () async throws -> Result,
  unless exception: (any Error) -> CommandFailure? = { _ in nil }
) async throws -> Result {
  do {
    return try await work()
  } catch let error as CancellationError {
    throw error
  } catch {
    throw exception(error) ?? CommandFailure(prefix, because: error)
  }
}
