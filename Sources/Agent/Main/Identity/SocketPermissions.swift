import ProconsulAgentConfiguration
import ProconsulSystem

/// Permissions of the agent's Unix sockets (`unix_sockets`).
struct SocketPermissions: Equatable {
  /// Permission bits; nil for the process's umask.
  var mode: UInt32?
  /// User and group ids; nil for those of the process.
  var user: UInt32?
  var group: UInt32?

  /// Ignores the settings if the agent has no Unix sockets.
  init(_ configuration: RuntimeConfiguration) throws(AgentError) {
    if let settings = Self.settings(inEffect: configuration) { self = try SocketPermissions(settings) }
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
