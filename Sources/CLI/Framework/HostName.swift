import Model
import NIOCore
import ProconsulSystem

/// Resolves host names.
enum HostName {
  /// The address of a host, preferably IPv4. IP addresses are returned unchanged; an empty name means localhost.
  static func resolve(_ name: String) throws(CommandFailure) -> String {
    try lookUp(name).first ?? name
  }

  /// All addresses of a host, without holding up a thread that runs tasks.
  static func addresses(of name: String) async throws -> [String] {
    try await SystemThread.run(name: "resolver") { try lookUp(name) }
  }

  /// The IPv4 addresses, or all if there are none of those.
  private static func lookUp(_ name: String) throws(CommandFailure) -> [String] {
    do {
      let found = try SystemResolver.addresses(of: name.isEmpty ? "localhost" : name)
      let preferred = found.filter { $0.protocol == .inet }
      return (preferred.isEmpty ? found : preferred).compactMap(\.ipAddress)
    } catch {
      throw CommandFailure("Failed to resolve \(name.goQuoted): \(error)")
    }
  }
}
