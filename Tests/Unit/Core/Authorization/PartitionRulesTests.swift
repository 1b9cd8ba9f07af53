import Model
@testable import ProconsulAuthorization
import Testing

/// What a token may do in the partition `east`.
@Suite struct PartitionRulesTests {
  private static let write = #"key_prefix "" { policy = "write" }"#
  private static let read = #"key_prefix "" { policy = "read" }"#

  private func allows(_ permission: Permission, in place: String, _ rules: String, of home: String = "default") throws
    -> Bool
  {
    var policy = ACLPolicy()
    (policy.rules, policy.scope, policy.appliesNamespaceBlocks) = (rules, Scope(described: home), true)
    let compiled = CompiledRules([try PolicySource(policy)], of: policy.scope, fallback: .deny)
    return PolicyAuthorizer(accessorID: "a", of: policy.scope, rules: compiled).in(Scope(described: place)).allows(
      permission)
  }

  @Test(arguments: [
    (write, "east/default", false), (#"namespace_prefix "" { \#(write) }"#, "east/shop", false),
    (#"partition "east" { \#(write) }"#, "east/default", true),
    (#"partition "east" { \#(write) }"#, "east/shop", false),
    (#"partition "east" { \#(write) }"#, "default", false), (#"partition "ea" { \#(write) }"#, "east/default", false),
    (#"partition "east" { namespace "shop" { \#(write) } }"#, "east/shop", true),
    (#"partition "east" { namespace "shop" { \#(write) } }"#, "shop", false),
    (#"partition_prefix "ea" { namespace_prefix "" { \#(write) } }"#, "east/shop", true),
    (#"partition_prefix "" { \#(write) } partition "east" { \#(read) }"#, "east/default", false),
    (#"partition_prefix "" { \#(write) } partition "east" { key "other" { policy = "deny" } }"#, "east/default", true),
  ])
  func theMostExactBlockWithARuleDecides(rules: String, place: String, isAllowed: Bool) throws {
    #expect(try allows(.keyWrite("k"), in: place, rules) == isAllowed)
  }

  @Test(arguments: [("east/shop", true), ("west/shop", false), ("shop", false)])
  func aPolicyOfAPartitionReachesOnlyThat(place: String, isAllowed: Bool) throws {
    let everywhere = #"partition_prefix "" { namespace_prefix "" { \#(Self.write) } }"#
    #expect(try allows(.keyWrite("k"), in: place, everywhere, of: "east/default") == isAllowed)
  }

  @Test(arguments: [Permission.meshWrite, .peeringWrite, .nodeWrite("n")])
  func whatBelongsToAPartitionIsGrantedForEach(permission: Permission) throws {
    let rules = #"mesh = "write" peering = "write" node_prefix "" { policy = "write" }"#
    #expect(try !allows(permission, in: "east/default", rules))
    #expect(try allows(permission, in: "east/default", #"partition "east" { \#(rules) }"#))
    #expect(try !allows(permission, in: "default", rules, of: "east/default"))
  }
}
