import ConsulClient
import Model

/// The flags of `event` and `exec` that select agents.
enum EventTarget {
  private static let node = Flag.string("node", "Regular expression for node names; only matching nodes take part.")
  private static let service = Flag.string(
    "service", "Regular expression for service names; only nodes with a matching service take part.")
  private static let tag = Flag.string(
    "tag", "Regular expression for the tags of the matching services; requires -service.")

  static var flags: [AnyFlag] { [node.any, service.any, tag.any] }

  /// - Throws: `CommandFailure` for invalid expressions, and for a tag without a service.
  static func target(_ invocation: Invocation) async throws -> Events.Target {
    try await invocation.requirePartitionOfAgent()
    if !invocation[service].isEmpty { try invocation.requireDefault(\.namespace) }
    guard invocation[tag].isEmpty || !invocation[service].isEmpty else {
      throw CommandFailure("-tag filters the tags of services: add -service")
    }
    for (subject, pattern) in [("node", invocation[node]), ("service", invocation[service]), ("tag", invocation[tag])] {
      _ = try Pattern(pattern, errorPrefix: "Failed to compile \(subject) filter regexp")
    }
    return Events.Target(node: invocation[node], service: invocation[service], tag: invocation[tag])
  }
}
