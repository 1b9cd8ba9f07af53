import Model
import Testing

@testable import ProconsulCloudJoin
@testable import ProconsulOutbound

@Suite struct KubernetesProviderTests {
  private static func kubeconfig(user: String) -> String {
    """
    current-context: b
    contexts:
    - {name: a, context: {cluster: other}}
    - {name: b, context: {cluster: c, user: u}}
    clusters:
    - name: c
      cluster:
        <<: {server: "https://merged.test", tls-server-name: name.test}
        server: https://api.test/prefix/ # of a gateway
    users:
    - name: u
      user: \(user)
    """
  }

  @Test(
    arguments: [
      ("", false, "10.1.0.1"), ("", true, "fd00::1"), ("9301", false, "10.1.0.1:9301"),
      ("serf", false, "10.1.0.1:8301"),
      ("serf", true, "[fd00::1]:18301"), ("inner", true, nil), ("unknown", false, nil), ("70000", false, nil),
    ] as [(String, Bool, String?)])
  func theAnnotationChoosesThePort(_ annotation: String, _ usesHost: Bool, _ expected: String?) async throws {
    let pods = """
      {"items": [{"metadata": {"annotations": {"consul.hashicorp.com/auto-join-port": "\(annotation)"}},
        "spec": {"containers": [{}, {"ports": [{"name": "serf", "containerPort": 8301, "hostPort": 18301}, {"name": "inner", "containerPort": 1}]}]},
        "status": {"phase": "Running", "podIP": "10.1.0.1", "hostIP": "fd00::1"}}]}
      """
    let host = FakeHost(variables: ["HOME": "/h"], files: ["/h/.kube/config": Self.kubeconfig(user: "{token: t}")]) {
      request in
      (200, request.url.hasSuffix("continue=next") ? pods : #"{"metadata": {"continue": "next"}}"#)
    }
    #expect(try await host.addresses("provider=k8s host_network=\(usesHost)").first == expected)
    #expect(host.sent.first?.request.url == "https://api.test/prefix/api/v1/namespaces/default/pods?limit=100")
    #expect(host.sent.first?.request.route.serverName == "name.test")
  }

  private static let refusals = [
    ("{auth-provider: {name: oidc}}", "auth-provider in /k/c is not supported"),
    ("{as: admin}", "as in /k/c is not supported"),
    ("{tokenFile: t}", "/k/t does not exist"), ("{client-key-data: aHVzaA==}", "only one of"),
    ("{client-key-data: hush!}", "not base64"),
    ("{token: hush: a}", "invalid YAML in line 12"), ("{token: hush, token: hush}", "repeats a key"),
    ("{exec: {command: a, apiVersion: v, interactiveMode: Always}}", "needs a terminal"),
    ("{exec: {command: a, apiVersion: v}}", "printed no ExecCredential"),
    (String(repeating: "[", count: 100_000), "too deeply nested"),
  ]

  @Test(arguments: refusals.indices)
  func unusableCredentialsAreAnError(_ index: Int) async {
    let (user, reason) = Self.refusals[index]
    let host = FakeHost(
      variables: ["KUBERNETES_SERVICE_HOST": "10.96.0.1", "KUBERNETES_SERVICE_PORT": "443"],
      files: ["/k/c": Self.kubeconfig(user: user)],
      program: ProgramResult(failure: nil, output: Array("hush".utf8), errors: []))
    let error = await host.error("provider=k8s kubeconfig=/k/c")
    #expect(error.contains(reason) && !error.contains("hush") && host.sent.isEmpty, "\(error)")
  }

  @Test func aliasesCannotExpandWithoutLimit() {
    let levels = (1...9).map { "a\($0): &a\($0) [\(String(repeating: "*a\($0 - 1), ", count: 9))]\n" }
    #expect(throws: DiscoveryError("the document is too deeply nested or has too many values")) {
      try YAMLDocument.parse("a0: &a0 x\n" + levels.joined())
    }
  }
}
