import Model
import ProconsulMeshRules

/// Translates the rules of one route into the rules of a config entry, without doing I/O.
///
/// A rule that cannot be implemented keeps its matches, and responds with status 500. Dropping it would pass its
/// requests on to a wider rule, without the filters that were meant to protect them.
struct RouteTranslation {
  private(set) var rules: [TranslatedRule] = []
  /// The backend, if this is a TCP route.
  private(set) var tcpBackend = ResolvedBackend.invalid
  private(set) var plainBackends: [PlainBackend] = []
  /// The first reference that cannot be resolved.
  private var unresolved: Condition?
  private var advice: String?
  /// Set if no rule is supported.
  private(set) var refusal: Condition?
  /// Set if only some rules are supported.
  private(set) var partiallyInvalid: Condition?

  private let backends: (Dynamic) throws(Condition) -> ResolvedBackend

  init(_ route: KubernetesObject, _ kind: RouteKind, _ resolver: BackendResolver) {
    backends = { reference throws(Condition) in try resolver.resolve(reference, of: kind, in: route.namespace) }
    if kind == .http { addHTTP(route.spec.items("rules")) } else { addTCP(route.spec.items("rules")) }
  }

  var resolvedRefs: Condition { unresolved ?? .met("ResolvedRefs", advice ?? "") }

  private mutating func resolve(_ reference: Dynamic) -> ResolvedBackend {
    do {
      let backend = try backends(reference)
      if let plain = backend.plain { plainBackends.append(plain) }
      advice = advice ?? backend.advice
      return backend
    } catch {
      unresolved = unresolved ?? error
      return .invalid
    }
  }

  private mutating func addTCP(_ all: [Dynamic]) {
    let references = all.flatMap { $0.items("backendRefs") }.filter { $0.integer("weight") != 0 }
    if references.count > 1 {
      refusal = .unsupported("more than one backend")
    } else if let only = references.first {
      tcpBackend = resolve(only)
    }
  }

  private mutating func addHTTP(_ all: [Dynamic]) {
    var unsupported: [String] = []
    for (index, json) in all.enumerated() {
      let matches = RuleMatches(json.items("matches"))
      do throws(Condition) {
        if let problem = matches.problem { throw problem }
        rules += matches.applied(to: try rule(json))
      } catch {
        rules += matches.applied(to: TranslatedRule().failing)
        if error.type == "ResolvedRefs" {
          unresolved = unresolved ?? error
        } else {
          unsupported.append("the requests of rules[\(index)] get status 500, because \(error.message)")
        }
      }
    }
    if unsupported.isEmpty { return }
    let message = unsupported.joined(separator: "; ")
    if unsupported.count == all.count {
      refusal = .failed("Accepted", "UnsupportedValue", message)
    } else {
      // The specification prescribes the first two words.
      partiallyInvalid = Condition(
        type: "PartiallyInvalid", isTrue: true, reason: "UnsupportedValue", message: "Dropped Rule: \(message)")
    }
  }

  private mutating func rule(_ json: Dynamic) throws(Condition) -> TranslatedRule {
    if let other = json.members(besides: ["name", "matches", "filters", "backendRefs", "timeouts"]).first {
      throw .unsupported("the field \(other)")
    }
    var rule = try TranslatedRule(filters: json.items("filters"))
    rule.entry.filters.timeoutFilter = Self.timeout(json.member("timeouts"))
    for reference in rule.details.redirect == nil ? json.items("backendRefs") : [] {
      // Resolve backends with weight 0 too, so that the status reports a mistake before the backend receives requests.
      let backend = resolve(reference)
      let weight = reference.integer("weight") ?? 1
      if weight <= 0 { continue }
      let own = try TranslatedRule(filters: reference.items("filters"))
      guard own.details == RouteDetails.Rule(), own.entry.filters.urlRewrite == nil else {
        throw .unsupported("a rewrite or redirect at a backend")
      }
      rule.add(backend, weight: weight, filters: own.entry)
    }
    if rule.entry.services.isEmpty { rule.add(.invalid) }
    return rule
  }

  /// There are no retries, so each request is exactly one backend request. Zero disables the timeout, which a config
  /// entry expresses with a negative value.
  private static func timeout(_ json: Dynamic) -> TimeoutFilter? {
    let given = ["request", "backendRequest"].compactMap { json[$0]?.string }.compactMap { GoDuration($0) }
    if given.isEmpty { return nil }
    var filter = TimeoutFilter()
    filter.requestTimeout = given.filter { $0 > .zero }.min() ?? .seconds(-1)
    return filter
  }
}
