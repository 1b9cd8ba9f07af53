import Basics
import ConsulClient
import Model
import ProconsulBaseSubjects
import ProconsulSubjects

/// The table in `consul acl token list` that shows when each token was last used.
struct TokenUseTable {
  private static let lastUse = Flag.bool("last-use", "Show when and through which agent each token was last used.")
  private static let unusedFor = Flag.age(
    "unused-for", "List only tokens that are known to have been unused for at least this long, such as 30d.")
  static let flags = [lastUse.any, unusedFor.any]

  private var rows: [(token: ACLToken, use: TokenUse?)]

  /// Returns nil unless `-last-use` or `-unused-for` is given.
  init?(of tokens: [ACLToken], _ invocation: Invocation) async throws {
    guard invocation[Self.lastUse] || invocation[Self.unusedFor] != nil else { return nil }
    let request = APIRequest("GET", "/v1/acl/token-uses", invocation.queryOptions)
    let all = try await invocation.record(TokenUses.self, request, orFail: "Failed to retrieve the last uses")
    all.gaps.warn(on: invocation.console)
    await invocation.noteOtherScopes()
    let uses = Dictionary(all.uses.map { ($0.accessorID, $0) }) { first, _ in first }
    rows = tokens.map { ($0, uses[$0.accessorID]) }.sorted { $0.1?.hour ?? Timestamp() < $1.1?.hour ?? Timestamp() }
    guard let age = invocation[Self.unusedFor] else { return }
    let now = WallClock.now()
    if all.trackedSince.isUnset {
      invocation.console.warn(
        all.gaps.missingDatacenters.isEmpty
          ? "Unused tokens cannot be identified yet, because the servers have not begun to track uses. Try again in a minute"
          : "Unused tokens cannot be identified while a datacenter does not respond")
    } else if now < all.trackedSince {
      invocation.console.warn("A snapshot was restored, so no token is known to be unused until \(all.trackedSince)")
    } else if now.since(all.trackedSince) < age {
      invocation.console.warn(
        "No token is known to be unused for that long: uses have only been tracked since \(all.trackedSince)")
    }
    if age < .hours(1) {
      invocation.console.warn("Uses are tracked by the hour: a token that was used in the current hour is not listed")
    }
    rows.removeAll { token, use in all.unusedSince(token, last: use).map { now.since($0) < age } ?? true }
  }

  var text: String {
    let showsNamespaces = Set(rows.map(\.token.scope)).count > 1
    let lines = rows.map { token, use -> [String] in
      let agent = use.map { "\($0.agent.isEmpty ? "unknown" : $0.agent) (\($0.datacenter))" }
      let place = showsNamespaces ? [token.scope.namespace] : []
      let state = token.isDisabled ? "disabled" : "enabled"
      return [token.accessorID] + place + [use?.hour.description ?? "-", agent ?? "-", state, token.description]
    }
    let head = ["AccessorID"] + (showsNamespaces ? ["Namespace"] : []) + ["Last used", "Agent", "State", "Description"]
    return Columns.render([head] + lines)
  }

  var json: Dynamic {
    .array(
      rows.map { token, use in
        var members = ACLFormat.json(token).object ?? DynamicObject()
        members["LastUse"] = use.map { ACLFormat.json($0) } ?? .null
        return .object(members)
      })
  }
}
