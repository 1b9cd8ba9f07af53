import Model

/// Why an event was not sent.
package enum UserEventError: Error, Equatable, CustomStringConvertible {
  case tagWithoutService
  /// `filter` is `node`, `service` or `tag`.
  case invalidFilter(filter: String, reason: String)
  /// Broadcasting it failed.
  case notSent(String)

  package var description: String {
    switch self {
    case .tagWithoutService: "a tag filter applies to services: add a service filter"
    case .invalidFilter(let filter, let reason): "Invalid \(filter) filter: error parsing regexp: \(reason)"
    case .notSent(let reason): "error broadcasting event: \(reason)"
    }
  }
}

/// The node and services of an agent, which event filters are matched against.
struct UserEventAudience: Sendable {
  var node = ""
  var services: [(name: String, tags: [String])] = []
}

/// The parsed filters of an event; nil for empty ones.
struct UserEventFilter {
  private let node: Pattern?
  private let service: Pattern?
  private let tag: Pattern?

  /// - Throws: `tagWithoutService`, `invalidFilter`.
  init(_ event: UserEvent) throws(UserEventError) {
    if event.serviceFilter.isEmpty, !event.tagFilter.isEmpty { throw .tagWithoutService }
    node = try Self.pattern(event.nodeFilter, "node")
    service = try Self.pattern(event.serviceFilter, "service")
    tag = try Self.pattern(event.tagFilter, "tag")
  }

  private static func pattern(_ text: String, _ filter: String) throws(UserEventError) -> Pattern? {
    if text.isEmpty { return nil }
    do throws(Pattern.Invalid) {
      return try Pattern(text)
    } catch {
      throw .invalidFilter(filter: filter, reason: error.reason)
    }
  }

  /// Whether the event is for an agent: its node matches, and one of its services with one of that service's tags.
  func accepts(_ audience: UserEventAudience) -> Bool {
    // Every agent evaluates this for every event, so the work is capped. An event that exceeds the cap matches no agent.
    var budget = WorkBudget(steps: 1_000_000 + 2000 * audience.services.count)
    if let node, !node.matches(audience.node, &budget) { return false }
    guard let service else { return true }
    return audience.services.contains { candidate in
      guard service.matches(candidate.name, &budget) else { return false }
      return tag.map { tag in candidate.tags.contains { tag.matches($0, &budget) } } ?? true
    }
  }
}
