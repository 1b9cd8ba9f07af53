import ProconsulAgentConfiguration
import ProconsulSystem

/// The directory for state that must survive a restart.
enum DataDirectory {
  /// Creates the directory if it is missing.
  ///
  /// - Returns: Its path, or nil in development mode, which persists nothing.
  /// - Throws: `AgentError.unusableFile` when it cannot be created, read or written.
  static func prepare(_ configuration: RuntimeConfiguration) throws(AgentError) -> String? {
    let path = configuration.dataDirectory
    guard !path.isEmpty else { return nil }
    try make(path)
    do { try FileSystem.require([.read, .write, .execute], to: path) } catch { throw AgentError(error) }
    return path
  }

  static func hasServerState(_ configuration: RuntimeConfiguration) -> Bool {
    (try? FileSystem.names(in: configuration.dataDirectory + "/raft"))?.isEmpty == false
  }

  /// Creates a directory with its missing parents.
  static func make(_ path: String) throws(AgentError) {
    var prefix = path.hasPrefix("/") ? "" : "."
    for part in path.split(separator: "/") {
      prefix += "/\(part)"
      do { try FileSystem.ensureDirectory(prefix, permissions: 0o700) } catch { throw AgentError(error) }
    }
  }
}

extension AgentError {
  init(_ error: SystemError) { self = .unusableFile(path: error.path, reason: error.message) }
}
