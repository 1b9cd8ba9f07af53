import Glibc

/// The real binary in its own process.
final class AgentProcess: Sendable {
  let identifier: pid_t
  private let log: String

  /// The executable next to the test bundle.
  static let binary: String = {
    var path = [UInt8](repeating: 0, count: Int(PATH_MAX))
    let count = readlink("/proc/self/exe", &path, path.count)
    let bundle = String(decoding: path.prefix(max(count, 0)), as: UTF8.self)
    return bundle[..<(bundle.lastIndex(of: "/") ?? bundle.startIndex)] + "/proconsul"
  }()

  /// glibc's `posix_spawn_file_actions_addclosefrom_np`, which the Swift overlay does not show.
  private static let closeFrom =
    dlsym(nil, "posix_spawn_file_actions_addclosefrom_np").map { unsafeBitCast($0, to: CloseFrom.self) }
  private typealias CloseFrom = @convention(c) (UnsafeMutablePointer<posix_spawn_file_actions_t>, CInt) -> CInt

  /// - Parameters:
  ///   - log: file for what it prints, replaced.
  ///   - variables: `NAME=value`, added to the environment of this process.
  init(arguments: [String], log: String, variables: [String] = []) throws {
    self.log = log
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_addopen(&actions, 1, log, O_WRONLY | O_CREAT | O_TRUNC, 0o600)
    posix_spawn_file_actions_adddup2(&actions, 1, 2)
    // It must not keep the addresses of servers that other tests run.
    _ = Self.closeFrom?(&actions, 3)
    var words = ([Self.binary] + arguments).map { strdup($0) } + [nil]
    defer { for word in words { free(word) } }
    let added = variables.map { strdup($0) }
    defer { for variable in added { free(variable) } }
    var environment: [UnsafeMutablePointer<CChar>?] = added
    var next = environ
    while let variable = next.pointee {
      environment.append(variable)
      next += 1
    }
    environment.append(nil)
    var identifier = pid_t()
    let code = posix_spawn(&identifier, Self.binary, &actions, nil, &words, &environment)
    guard code == 0 else { throw AgentFailure("cannot run \(Self.binary): \(String(cString: strerror(code)))") }
    self.identifier = identifier
  }

  /// Ends it without any warning.
  func kill() { signal(SIGKILL) }

  func signal(_ number: Int32) { Glibc.kill(identifier, number) }

  /// - Returns: its exit code; 0 if a signal ended it.
  @discardableResult
  func waitUntilGone() -> Int32 {
    var status: Int32 = 0
    while waitpid(identifier, &status, 0) < 0, errno == EINTR {}
    return status >> 8 & 0xFF
  }

  /// Fails if the process exited before it was killed.
  func requireAlive() throws {
    var status: Int32 = 0
    guard waitpid(identifier, &status, WNOHANG) == 0 else { throw AgentFailure("the agent has ended: \(output)") }
  }

  /// The end of what it printed.
  var output: String {
    guard let file = fopen(log, "r") else { return "" }
    defer { fclose(file) }
    var bytes = [UInt8](repeating: 0, count: 1 << 20)
    let count = fread(&bytes, 1, bytes.count, file)
    return String(decoding: bytes[..<count].suffix(3000), as: UTF8.self)
  }
}

struct AgentFailure: Error, CustomStringConvertible {
  var description: String
  init(_ description: String) { self.description = description }
}
