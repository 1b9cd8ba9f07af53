package import Model
import ProconsulOutbound

/// Authorizes new agents for `auto_config`: verifies their signed token (`auto_config.authorization.static`) and checks claim
/// assertions against the agent's request.
package struct IntroductionAuthorizer: Sendable {
  /// The agent's request, with the names for assertions (`${node}`).
  package struct Wanted: Sendable, Equatable {
    package var node: String
    package var segment: String
    package var partition: String

    package init(node: String, segment: String = "", partition: String = "") {
      self.node = node
      self.segment = segment
      self.partition = partition
    }

    fileprivate var variables: [String: String] { ["node": node, "segment": segment, "partition": partition] }
  }

  private let method: JWTMethod
  private let assertions: [Interpolation]
  private let memory = ProviderMemory()
  /// Whether any assertion is about `${partition}`.
  private var checksPartition = false

  /// - Parameters:
  ///   - settings: the settings of an auth method of type `jwt`.
  ///   - assertions: filters over the claims, all of which must match.
  /// - Throws: `AuthenticationError.setting` or `.undecodable` for invalid settings and filters.
  package init(_ settings: DynamicMap, assertions: [String]) throws(AuthenticationError) {
    method = try JWTMethod(settings)
    var parsed: [Interpolation] = []
    for text in assertions {
      let assertion: Interpolation
      let filter: String
      do throws(Interpolation.Problem) {
        assertion = try Interpolation(text)
        // Validated with example values: an error then affects every agent.
        let example = Wanted(node: "fake", segment: "fake", partition: "fake")
        filter = try assertion.text(InterpolationNames(variables: example.variables))
      } catch {
        throw Self.invalid(text, "\(error)")
      }
      if let problem = Self.problem(of: filter, method.template) { throw Self.invalid(text, problem) }
      parsed.append(assertion)
      if text.contains("${partition}") { checksPartition = true }
    }
    self.assertions = parsed
  }

  private static func problem(of filter: String, _ template: ClaimAttributes) -> String? {
    do throws(FilterError) {
      _ = try Filter<ClaimAttributes>(filter).matches(template)
      return nil
    } catch {
      return error.detail
    }
  }

  private static func invalid(_ text: String, _ reason: String) -> AuthenticationError {
    .setting("auto_config.authorization.static.claim_assertion \(text.goQuoted) is invalid: \(reason)")
  }

  /// Whether a name is safe in an assertion and in a certificate.
  package static func isValidName(_ name: String) -> Bool { name.utf8.count <= 255 && name.isName(allowing: "-_.") }

  /// Succeeds if the agent is authorized.
  ///
  /// - Parameter now: the wall clock.
  package func authorize(_ introduction: String, _ wanted: Wanted, now: Timestamp) -> LoginFlow<Void> {
    for (field, value) in [("node", wanted.node), ("segment", wanted.segment), ("partition", wanted.partition)]
    where !Self.isValidName(value) && (field == "node" || !value.isEmpty) {
      return .failed(.claim("invalid request field. \(field) = `\(value.goQuoted)`"))
    }
    guard checksPartition || Scope(partition: wanted.partition).isDefault else {
      return .failed(
        .claim("\(MatchedPhrase.permissionDenied): an agent in a partition needs a claim assertion about ${partition}"))
    }
    return method.identify(introduction, memory, now: now)
      .mapError { .claim("\(MatchedPhrase.permissionDenied): Failed JWT authorization: \($0)") }
      .map { (identity) throws(AuthenticationError) in
        for assertion in assertions where !Self.holds(assertion, of: identity, wanted) {
          throw .claim("\(MatchedPhrase.permissionDenied): Failed JWT claim assertion")
        }
      }
  }

  /// An assertion that cannot be evaluated fails.
  private static func holds(_ assertion: Interpolation, of identity: Identity, _ wanted: Wanted) -> Bool {
    guard let filter = try? assertion.text(InterpolationNames(variables: wanted.variables)) else { return false }
    return (try? identity.matches(filter)) ?? false
  }
}
