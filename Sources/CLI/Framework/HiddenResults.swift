import ConsulClient
import Model
import Synchronization

/// Warns the user, once, that ACLs have hidden some of a command's results, or that the results may be stale.
///
/// The agent reports that in a header, except to the anonymous token. For that one, its permissions are looked up.
final class HiddenResults: Sendable {
  private let console: Console
  private let wasTold = Mutex(false)
  private let wasAnonymityChecked = Mutex(false)
  private let wasAgeTold = Mutex(false)

  init(console: Console) { self.console = console }

  /// Whether results were or may have been hidden.
  var areKnown: Bool { wasTold.withLock { $0 } }

  func examine(_ response: APIResponse, to request: APIRequest, by client: ConsulClient) async {
    if let age = response.metadata.lastGoodAge, !wasAgeTold.withLock({ exchange(&$0, with: true) }) {
      console.warn("No server answers. This is the agent's last good answer, from \(GoDuration(age)) ago.")
    }
    if response.header("X-Consul-Results-Filtered-By-ACLs") == "true" {
      return tell("ACLs have hidden some results, because the token may not read them.")
    }
    guard !client.hasToken, request.method == "GET", [200, 404].contains(response.status),
      response.header("X-Consul-Default-Acl-Policy") == "deny"
    else { return }
    let needed = Self.resources(listedBy: request)
    guard !needed.isEmpty, !wasAnonymityChecked.withLock({ exchange(&$0, with: true) }),
      let missing = try? await Self.missing(among: needed, client)
    else { return }
    tell(
      "No token was given, and the anonymous token lacks \(missing):read, so ACLs may have hidden results. "
        + "Pass -token, or set CONSUL_HTTP_TOKEN.")
  }

  private func tell(_ text: String) {
    if !wasTold.withLock({ exchange(&$0, with: true) }) { console.warn(text) }
  }

  /// What a token must be able to read in order to see a whole list. The name is "" for all.
  static func resources(listedBy request: APIRequest) -> [(resource: String, name: String)] {
    let parts = request.path.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false).map(String.init)
    guard parts.count > 2 else { return [] }
    let rest = parts.count > 3 ? parts[3] : ""
    let words = rest.split(separator: "/", maxSplits: 1).map(String.init)
    let name = words.count > 1 ? words[1] : ""
    let isRecursive = request.query.contains { ["recurse", "keys"].contains($0.name) }
    return switch (parts[2], words.first ?? "") {
    case ("kv", _), ("kv-history", _): isRecursive ? [("key", rest)] : []
    case ("kv-list", _), ("kv-changes", _): [("key", rest)]
    case ("catalog", "nodes"), ("agent", "members"), ("coordinate", "nodes"): [("node", "")]
    case ("catalog", "services"), ("agent", "services"), ("agent", "checks"): [("service", "")]
    case ("catalog", "node"), ("catalog", "node-services"), ("health", "node"): [("node", name), ("service", "")]
    case ("health", "state"): [("node", ""), ("service", "")]
    case ("catalog", "service"), ("catalog", "connect"), ("health", _): [("service", name), ("node", "")]
    case ("connect", "intentions") where name.isEmpty: [("intention", "")]
    case ("config", _) where name.isEmpty: [("service", "")]
    case ("event", "list"): [("event", "")]
    default: []
    }
  }

  /// The first resource that the anonymous token may not read; nil also if the agent has a default token of its own.
  private static func missing(among needed: [(resource: String, name: String)], _ client: ConsulClient) async throws
    -> String?
  {
    var own = APIRequest("GET", "/v1/acl/token/self")
    own.add("stale", "")
    let accessor = try? await client.perform(own).json()["AccessorID"]?.string
    guard accessor == nil || accessor == ACLToken.anonymousAccessor else { return nil }
    let questions = needed.map { resource, name in
      Dynamic.object(DynamicObject([("Resource", .string(resource)), ("Segment", .string(name)), ("Access", "read")]))
    }
    let question = APIRequest("POST", "/v1/internal/acl/authorize", body: Array(Dynamic.array(questions).json.utf8))
    return try await client.perform(question).json().array?.first { $0["Allow"]?.bool != true }?["Resource"]?.string
  }
}
