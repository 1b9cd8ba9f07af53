import ProconsulAgentConfiguration
import ProconsulProcesses
import ProconsulSystem
import Subprocess
import Synchronization

/// Permissions of the agent's Unix sockets (`unix_sockets`).
struct SocketPermissions: Equatable {
  /// Permission bits; nil for the process's umask.
  var mode: UInt32?
  /// User and group ids; nil for those of the process.
  var user: UInt32?
  var group: UInt32?

  /// Ignores the settings if the agent has no Unix sockets.
  init(_ configuration: RuntimeConfiguration) async throws(AgentError) {
    guard var settings = Self.settings(inEffect: configuration) else { return }
    if let id = await Self.directoryUserID(settings.user) { settings.user = String(id) }
    self = try SocketPermissions(settings)
  }

  /// Asks the machine's own C library for a user that only LDAP, SSSD or systemd knows.
  private static func directoryUserID(_ name: String) async -> UInt32? {
    guard !name.isEmpty, UInt32(name) == nil, HostMachine.userID(named: name) == nil else { return nil }
    let entry = Mutex<[UInt8]>([])
    let status = try? await ChildProgram(["getent", "--", "passwd", name]).run(input: []) { output in
      let bytes = Array(output)
      entry.withLock { $0 += bytes }
    }
    guard status?.isSuccess == true else { return nil }
    // A directory may spell the name differently, such as in lowercase.
    return entry.withLock { entry in
      HostMachine.userID(named: String(decoding: entry.prefix { $0 != UInt8(ascii: ":") }, as: UTF8.self), in: entry)
    }
  }

  /// Checks all but the user, who need not exist on the machine that validates a configuration.
  static func validate(_ configuration: RuntimeConfiguration) throws(AgentError) {
    guard var settings = settings(inEffect: configuration) else { return }
    settings.user = ""
    _ = try SocketPermissions(settings)
  }

  private static func settings(inEffect configuration: RuntimeConfiguration) -> RuntimeConfiguration.UnixSockets? {
    let hasSockets = (configuration.addresses.http + configuration.addresses.https).contains { address in
      if case .unix = address { true } else { false }
    }
    return hasSockets ? configuration.unixSockets : nil
  }

  /// - Throws: `AgentError.configuration` for an invalid user, group or mode: a socket with wrong permissions would be a
  ///   security hole.
  init(_ settings: RuntimeConfiguration.UnixSockets) throws(AgentError) {
    if !settings.mode.isEmpty {
      guard let bits = UInt32(settings.mode, radix: 8), bits <= 0o7777 else {
        throw .configuration("invalid socket mode: \"\(settings.mode)\"")
      }
      mode = bits
    }
    if !settings.user.isEmpty {
      guard let id = UInt32(settings.user) ?? HostMachine.userID(named: settings.user) else {
        throw .configuration("failed to look up user \"\(settings.user)\" of the socket")
      }
      user = id
    }
    if !settings.group.isEmpty {
      guard let id = UInt32(settings.group) else {
        throw .configuration("invalid socket group: \"\(settings.group)\", must be a numeric id")
      }
      group = id
    }
  }
}
