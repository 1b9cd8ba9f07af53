import Model
import ProconsulAuthorization
import ProconsulChecks
import ProconsulTestIsolation
import Testing

@testable import ProconsulLocalAgent

/// The permissions that registrations with an agent need.
@Suite(.exclusive) struct PermissionTests {
  /// An agent with service `web` (id `w`), a check of it, one of the node, and the proxy `p` of `db`.
  private func agent() async throws -> TestAgent {
    let test = TestAgent()
    try await test.register(#"{"ID": "w", "Name": "web", "Check": {"CheckID": "c", "TTL": "1m"}}"#)
    try await test.register(
      #"{"ID": "own-sidecar-proxy", "Kind": "connect-proxy", "Name": "p", "Port": 1, "Proxy": {"DestinationServiceName": "db"}}"#
    )
    try await test.registerCheck(#"{"Name": "n", "TTL": "1m"}"#)
    return test
  }

  @Test(arguments: [
    (#"{"Name": "own"}"#, [Permission.serviceWrite("own")]),
    (#"{"Name": "own", "Check": {"TTL": "1m"}}"#, [.serviceWrite("own")]),
    // Another service has the same id, in any case.
    (#"{"ID": "w", "Name": "own"}"#, [.serviceWrite("own"), .serviceWrite("web")]),
    (#"{"ID": "W", "Name": "own"}"#, [.serviceWrite("own"), .serviceWrite("web")]),
    (
      #"{"Kind": "connect-proxy", "Name": "own", "Port": 1, "Proxy": {"DestinationServiceName": "db"}}"#,
      [.serviceWrite("own"), .serviceWrite("db")]
    ),
    // Checks of the node, of another service, or new ones.
    (
      #"{"Name": "own", "Checks": [{"CheckID": "n", "TTL": "1m"}, {"CheckID": "C", "TTL": "1m"}]}"#,
      [.serviceWrite("own"), .nodeWrite("n1"), .serviceWrite("web")]
    ),
    (
      #"{"Name": "own", "Check": {"CheckID": "serfHealth", "TTL": "1m"}}"#, [.serviceWrite("own"), .nodeWrite("n1")]
    ),
    (
      #"{"Name": "own", "Check": {"CheckID": "_service_maintenance:w", "TTL": "1m"}}"#,
      [.serviceWrite("own"), .serviceWrite("web")]
    ),
    // The sidecar replaces another service here.
    (
      #"{"Name": "own", "Connect": {"SidecarService": {"Name": "side"}}}"#,
      [.serviceWrite("own"), .serviceWrite("side"), .serviceWrite("p")]
    ),
  ])
  func servicesNeedThePermissionsForAllAffectedEntries(definition: String, expected: [Permission]) async throws {
    let test = try await agent()
    let registration = try test.agent.registration(ServiceDefinition(definition: definition))
    #expect(test.agent.permissions(for: registration) == expected)
    test.agent.stop()
  }

  @Test(arguments: [
    (#"{"Name": "new", "TTL": "1m"}"#, [Permission.nodeWrite("n1")]),
    (#"{"Name": "new", "ServiceID": "w", "TTL": "1m"}"#, [.serviceWrite("web")]),
    (#"{"ID": "c", "Name": "new", "TTL": "1m"}"#, [.nodeWrite("n1"), .serviceWrite("web")]),
    (#"{"ID": "N", "Name": "new", "ServiceID": "w", "TTL": "1m"}"#, [.serviceWrite("web"), .nodeWrite("n1")]),
  ])
  func checksNeedThePermissionsForTheirOwnerAndTheReplacedCheck(definition: String, expected: [Permission]) async throws
  {
    let test = try await agent()
    let registration = try test.agent.registration(CheckDefinition(definition: definition))
    #expect(try test.agent.permissions(for: registration) == expected)
    test.agent.stop()
  }

  @Test func changesOfExistingEntriesNeedThePermissionOfTheirOwner() async throws {
    let test = try await agent()
    #expect(try test.agent.permission(forService: "w") == .serviceWrite("web"))
    #expect(try test.agent.permission(forCheck: "c") == .serviceWrite("web"))
    #expect(try test.agent.permission(forCheck: "n") == .nodeWrite("n1"))
    #expect(throws: LocalAgentError.unknownCheck(id: "x")) { try test.agent.permission(forCheck: "x") }
    test.agent.stop()
  }
}
