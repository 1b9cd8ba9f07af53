import Model
import NIOPosix
import ProconsulSystem
import Synchronization

/// The file `enrollment.json` in the data directory, which provides the agent's security settings. A marker file next
/// to it prevents the agent from starting without those settings if `enrollment.json` is lost.
final class CredentialsFile: Sendable {
  /// The maximum file size in bytes. The file has at most a dozen certificates, plus the CAs of a datacenter that
  /// adopts enrollment.
  private static let sizeMax = 1 << 20

  /// The path of the file; nil in development mode, which persists nothing.
  let path: String?
  private let content: Mutex<MachineCredentials?>
  private let problem = Mutex<String?>(nil)

  /// - Throws: `AgentError` if the file exists but cannot be used.
  init(at path: String?) throws(AgentError) {
    self.path = path
    content = Mutex(try path.flatMap { (path) throws(AgentError) in try Self.read(path) })
  }

  private static func read(_ path: String) throws(AgentError) -> MachineCredentials? {
    guard let text = try SmallFile.read(path, limit: sizeMax) else { return nil }
    // Discard the decoding error, because it could quote a secret.
    guard let found = try? MachineCredentials(from: Dynamic(json: Array(text.utf8)), DecodingContext(.api)),
      !found.secret.isEmpty
    else { throw .damagedFile(path: path, reason: "it does not contain the credentials of a machine") }
    return found
  }

  /// The latest credentials; nil if the machine has never tried to enroll.
  var current: MachineCredentials? { content.withLock { $0 } }

  /// The path of the marker file.
  var markPath: String? { path.map { FileSystem.parent(of: $0) + "/uses-enrollment" } }

  /// Whether the machine was enrolled, and has lost its credentials.
  var isLost: Bool { current?.grant == nil && markPath.map(FileSystem.exists) == true }

  /// Writes the marker file, unless it exists. Must not run on an event loop.
  func mark() throws(AgentError) {
    guard let markPath, !FileSystem.exists(markPath) else { return }
    try SmallFile.replace(markPath, with: "This agent needs enrollment.json.\n")
  }

  /// Why the file is older than `current`; nil if it is up to date.
  var storageProblem: String? { problem.withLock { $0 } }

  /// Returns once the credentials are on disk. If that fails, `current` stays as it was. Only one task writes at a time.
  func write(_ credentials: MachineCredentials) async throws {
    if credentials == current, storageProblem == nil { return }
    if let path {
      try await NIOThreadPool.singleton.runIfActive {
        try SmallFile.replace(path, with: credentials.json)
        if credentials.grant != nil { try self.mark() }
      }
    }
    content.withLock { $0 = credentials }
    problem.withLock { $0 = nil }
  }

  /// Makes the credentials current, even if they cannot be stored. Calling it again repeats the attempt.
  func keep(_ credentials: MachineCredentials) async {
    do {
      try await write(credentials)
    } catch {
      content.withLock { $0 = credentials }
      problem.withLock { $0 = "\(error)" }
    }
  }
}
