import ProconsulDialing
import Model
import NIOCore

/// Resolves host names.
enum HostName {
  /// The address of a host, preferably IPv4. IP addresses are returned unchanged; an empty name means localhost. Blocks.
  static func resolve(_ name: String) throws(CommandFailure) -> String {
    do {
      return preferred(of: try HostResolver.waitForAddresses(of: name.isEmpty ? "localhost" : name)).first ?? name
    } catch {
      throw failure(name, error)
    }
  }

  /// All addresses of a host, without holding up a thread that runs tasks.
  static func addresses(of name: String) async throws -> [String] {
    do {
      return preferred(of: try await HostResolver.addresses(of: name.isEmpty ? "localhost" : name))
    } catch {
      throw failure(name, error)
    }
  }

  /// The IPv4 addresses, or all if there are none of those.
  private static func preferred(of found: [SocketAddress]) -> [String] {
    let preferred = found.filter { $0.protocol == .inet }
    return (preferred.isEmpty ? found : preferred).compactMap(\.ipAddress)
  }

  private static func failure(_ name: String, _ error: LookupFailure) -> CommandFailure {
    CommandFailure("Failed to resolve \(name.goQuoted): \(error)")
  }
}
