import Model
@testable import ProconsulAuthorization
import Testing

/// Whether a token may write the key `k` of the namespace `team-a`.
@Suite struct NamespaceRulesTests {
  private static let team = Scope(namespace: "team-a", partition: "")

  private func source(_ rules: String, in scope: Scope = .default, isInForce: Bool = true) throws -> PolicySource {
    var policy = ACLPolicy()
    (policy.rules, policy.scope, policy.appliesNamespaceBlocks) = (rules, scope, isInForce)
    return try PolicySource(policy)
  }

  private func mayWrite(_ sources: [PolicySource], of scope: Scope = .default) -> Bool {
    let rules = CompiledRules(sources, of: scope, fallback: .deny)
    return PolicyAuthorizer(accessorID: "a", of: scope, rules: rules).in(Self.team).allows(.keyWrite("k"))
  }

  private static let write = #"key_prefix "" { policy = "write" }"#
  private static let read = #"key_prefix "" { policy = "read" }"#

  @Test(arguments: [
    (write, false), (#"namespace "team-a" { \#(write) }"#, true), (#"namespace "TEAM-A" { \#(write) }"#, true),
    (#"namespace "team" { \#(write) }"#, false), (#"namespace_prefix "team" { \#(write) }"#, true),
    (#"namespace_prefix "" { \#(write) } namespace "team-a" { \#(read) }"#, false),
    (#"namespace_prefix "" { \#(read) } namespace_prefix "team" { \#(write) }"#, true),
    (#"namespace_prefix "" { \#(write) } namespace "team-a" { key "other" { policy = "deny" } }"#, true),
    (#"namespace_prefix "" { key "k" { policy = "write" } } namespace "team-a" { \#(read) }"#, false),
    (#"partition "default" { namespace "team-a" { \#(write) } }"#, true),
  ])
  func theMostExactBlockWithARuleDecides(rules: String, isAllowed: Bool) throws {
    #expect(mayWrite([try source(rules)]) == isAllowed)
  }

  @Test func aBlockFromBeforeNamespacesGrantsNothing() throws {
    #expect(!mayWrite([try source(#"namespace "team-a" { \#(Self.write) }"#, isInForce: false)]))
  }

  @Test func aPolicyOfAnotherNamespaceDoesNotReachIt() throws {
    let other = Scope(namespace: "team-b", partition: "")
    #expect(!mayWrite([try source(#"namespace_prefix "" { \#(Self.write) }"#, in: other)], of: other))
  }

  @Test(arguments: [("", true), (read, false)])
  func defaultsComeAfterTheOwnRules(own: String, isAllowed: Bool) throws {
    var defaults = try source(#"namespace "team-a" { key "k" { policy = "write" } }"#)
    defaults.isNamespaceDefault = true
    #expect(mayWrite([try source(own, in: Self.team), defaults], of: Self.team) == isAllowed)
  }
}
