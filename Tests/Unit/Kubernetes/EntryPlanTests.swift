import Model
import Testing

@testable import ProconsulKubernetes

struct EntryPlanTests {
  private func object(_ spec: String, name: String = "web", in namespace: String = "a", migrates: Bool = false)
    -> KubernetesObject
  {
    let metadata: Dynamic = [
      "name": .string(name), "namespace": .string(namespace), "uid": .string(namespace),
      "annotations": ["consul.hashicorp.com/migrate-entry": .string("\(migrates)")],
    ]
    return KubernetesObject(["metadata": metadata, "spec": document(spec)])
  }

  private func plan(_ objects: [KubernetesObject], _ stored: [ConfigEntry] = [], cluster: String = "c") -> EntryPlan {
    EntryPlan(
      resources: objects.compactMap { CustomResource($0, .serviceDefaults, Placement()) }, stored: stored,
      cluster: cluster)
  }

  @Test(arguments: [
    (
      CustomResourceKind.proxyDefaults, "global", #"{"config": {"protocol": "http"}, "meshGateway": {"mode": "local"}}"#
    ),
    (.mesh, "mesh", #"{"transparentProxy": {"meshDestinationsOnly": true}}"#),
    (.serviceDefaults, "web", #"{"upstreamConfig": {"overrides": [{"name": "db", "connectTimeoutMs": 5}]}}"#),
    (.serviceResolver, "web", #"{"connectTimeout": "5s", "subsets": {"v1": {"filter": "Service.Meta.v == 1"}}}"#),
    (.serviceSplitter, "web", #"{"splits": [{"weight": 90.5}, {"weight": 9.5, "service": "next"}]}"#),
    (
      .serviceRouter, "web",
      #"{"routes": [{"match": {"http": {"pathPrefix": "/a"}}, "destination": {"service": "a"}}]}"#
    ),
    (.jwtProvider, "okta", #"{"issuer": "x", "jsonWebKeySet": {"remote": {"uri": "https://example.com/keys"}}}"#),
    (.serviceIntentions, "any", #"{"destination": {"name": "*"}, "sources": [{"name": "*", "action": "deny"}]}"#),
    (.ingressGateway, "in", #"{"listeners": [{"port": 80, "protocol": "tcp", "services": [{"name": "web"}]}]}"#),
    (.terminatingGateway, "out", #"{"services": [{"name": "db", "caFile": "/ca.pem", "sni": "db"}]}"#),
    (.exportedServices, "default", #"{"services": [{"name": "web", "consumers": [{"peer": "east"}]}]}"#),
  ])
  func specsOfEveryKindAreRead(kind: CustomResourceKind, name: String, spec: String) throws {
    #expect(try kind.entry(of: object(spec, name: name), Placement()).name == (kind == .serviceIntentions ? "*" : name))
  }

  @Test(arguments: [
    (CustomResourceKind.proxyDefaults, "{}", "global"), (.serviceDefaults, #"{"name": "db"}"#, "spec.name"),
    (.serviceDefaults, #"{"protocl": "http"}"#, "protocl"), (.serviceIntentions, "{}", "destination.name"),
    (.serviceIntentions, #"{"destination": {"name": "a", "namespace": "b"}}"#, "destination.namespace"),
    (.serviceSplitter, #"{"splits": [{"weight": 50}]}"#, "100"),
  ])
  func aWrongSpecIsRefusedWithItsReason(kind: CustomResourceKind, spec: String, reason: String) {
    #expect(
      #expect(throws: ObjectProblem.self) { try kind.entry(of: object(spec), Placement()) }?.description.contains(
        reason)
        == true)
  }

  @Test func onlyThisClustersEntriesAreDeleted() {
    let own = plan([object("{}")]).writes.map(\.entry)
    let others =
      plan([object("{}", name: "db")], cluster: "other").writes.map(\.entry) + [
        ConfigEntry(ServiceDefaults(name: "vm"))
      ]
    #expect(plan([], own + others).orphans == own)
  }

  @Test func anotherWritersEntryIsReplacedOnlyOnRequest() {
    let theirs = [ConfigEntry(ServiceDefaults(name: "web"))]
    #expect(plan([object("{}")], theirs).refusals.map(\.status.reason) == ["ExternallyManagedConfigError"])
    #expect(plan([object("{}", migrates: true)], theirs).writes.count == 1)
  }

  @Test func theResourceThatWroteAnEntryKeepsIt() {
    let both = plan([object("{}", in: "a"), object("{}", in: "b")], plan([object("{}", in: "b")]).writes.map(\.entry))
    #expect(both.writes.map(\.resource.key) == ["b/web"])
    #expect(both.refusals.map(\.resource.key) == ["a/web"])
  }

  @Test func aResourceThatBecomesInvalidKeepsItsEntry() {
    let next = plan([object(#"{"protocol": 1, "x": 2}"#)], plan([object("{}")]).writes.map(\.entry))
    #expect(next.writes.isEmpty && next.orphans.isEmpty)
    #expect(next.refusals.map(\.status.reason) == ["InvalidSpec"])
  }
}

extension EntryPlanTests {
  private static var mirror: Placement {
    var placement = Placement()
    placement.mirror = NamespaceMirror(prefix: "k8s-", installation: "consul", authMethod: "")
    return placement
  }

  @Test func mirroredResourcesOfOneNameAreSeparateEntries() {
    let resources = ["a", "b"].compactMap { CustomResource(object("{}", in: $0), .serviceDefaults, Self.mirror) }
    let plan = EntryPlan(resources: resources, stored: [], cluster: "c")
    #expect(
      plan.writes.map(\.resource.entryName.label).sorted() == ["k8s-a/web", "k8s-b/web"] && plan.refusals.isEmpty)
  }

  @Test(
    arguments: [
      ("a", "", "k8s-a/*"), ("a", "k8s-a", "k8s-a/*"), ("a", "k8s-b", nil), ("a", "*", nil), ("consul", "*", "*/*"),
      ("consul", "k8s-b", "k8s-b/*"),
    ] as [(String, String, String?)])
  func onlyTheInstallationWritesIntentionsOfOtherNamespaces(home: String, named: String, label: String?) throws {
    let spec =
      #"{"destination": {"name": "*", "namespace": "\#(named)"}, "sources": [{"name": "*", "action": "deny"}]}"#
    let resource = try #require(CustomResource(object(spec, in: home), .serviceIntentions, Self.mirror))
    #expect((try? resource.entry.get()).map { _ in resource.entryName.label } == label)
  }
}
