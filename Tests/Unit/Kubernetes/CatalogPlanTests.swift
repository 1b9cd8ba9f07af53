import Model
import ProconsulTestSupport
import Testing

@testable import ProconsulKubernetes

struct CatalogPlanTests {
  private func wanted(
    _ pods: [SamplePod], _ services: [KubernetesService] = [], sync: ServiceSync? = nil,
    after former: CatalogPlan? = nil
  ) -> CatalogPlan {
    CatalogPlan(
      pods: pods.compactMap(\.running), services: services, sync: sync, present: former?.instances ?? [:], cluster: "c")
  }

  private func ids(_ instances: some Sequence<CatalogInstance>) -> [String] { instances.map(\.service.id).sorted() }

  @Test func anUnchangedClusterNeedsNoWrite() {
    let again = wanted([SamplePod()], after: wanted([SamplePod()]))
    #expect(ids(again.instances.values) == ["web-1-web", "web-1-web-sidecar-proxy"])
    #expect(again.registrations.joined().isEmpty && again.removals.isEmpty)
  }

  @Test func aPodThatHasEndedLosesItsInstances() {
    #expect(wanted([SamplePod(phase: "Succeeded")], after: wanted([SamplePod()])).removals.count == 2)
  }

  @Test func aNewPodIsReadyBeforeTheOneThatItReplacesIsNot() {
    let next = wanted([SamplePod(isTerminating: true), SamplePod(name: "web-2")], after: wanted([SamplePod()]))
    #expect(next.registrations.map { ids($0).first } == ["web-2-web", "web-1-web"])
    #expect(next.removals.isEmpty)
  }

  @Test func aRunningPodWithAWrongAnnotationKeepsItsInstancesAndTheirReadinessFollows() {
    let renamed = SamplePod(annotations: ["connect-service": "api"], isReady: false)
    #expect(wanted([renamed]).instances.isEmpty)
    let next = wanted([renamed], after: wanted([SamplePod()]))
    #expect(
      next.instances.values.map { "\($0.meshName.label) \($0.readiness?.isReady ?? true)" } == [
        "web false", "web false",
      ])
    #expect(Array(next.problems.keys) == ["Pod default/web-1"])
  }

  @Test func ofTwoPodsWithOneIdTheOlderKeepsIt() {
    let both = wanted([SamplePod(namespace: "a", createdAt: "2026-02-01T00:00:00Z"), SamplePod(namespace: "b")])
    #expect(Set(both.instances.values.map { $0.service.meta[.namespace] }) == ["b"])
    #expect(Array(both.problems.keys) == ["Pod a/web-1"])
  }

  @Test func clusterIPsLeadToTheServiceWhosePodsTheySelect() {
    let services = [
      sampleService(), sampleService("alias", #"{"clusterIP": "10.96.0.3"}"#),
      sampleService("headless", #"{"clusterIP": "None"}"#),
      sampleService("other", #"{"clusterIP": "10.96.0.4", "selector": {"app": "web", "a": "b"}}"#),
    ]
    #expect(wanted([SamplePod()], services).virtualIPs == ["web": ["10.96.0.3", "10.96.0.9"]])
    #expect(
      wanted([SamplePod(annotations: ["kubernetes-service": "alias"])], services).virtualIPs == ["web": ["10.96.0.3"]])
  }

  @Test(arguments: [
    ("{}", ["10.1.0.7:8080 true", "10.1.0.8:8080 false"]), (#"{"type": "NodePort"}"#, ["203.0.113.1:30080 true"]),
    (#"{"type": "LoadBalancer"}"#, ["lb.example.com:80 true"]),
    (#"{"externalIPs": ["192.0.2.1"]}"#, ["192.0.2.1:80 true"]),
  ])
  func aServiceIsSyncedWhereItsTypeIsReached(spec: String, expected: [String]) throws {
    let slice = document(
      """
      {"metadata": {"namespace": "default", "labels": {"kubernetes.io/service-name": "web"}},
       "ports": [{"name": "http", "port": 8080}],
       "endpoints": [{"addresses": ["10.1.0.8"], "nodeName": "n1", "conditions": {"ready": false}},
                     {"addresses": ["10.1.0.7"], "nodeName": "n1"}]}
      """)
    let addresses: Dynamic = [
      ["type": "InternalIP", "address": "10.0.0.1"], ["type": "ExternalIP", "address": "203.0.113.1"],
    ]
    let node = try #require(
      NodeAddress(KubernetesObject(["metadata": ["name": "n1"], "status": ["addresses": addresses]])))
    let sync = ServiceSync(
      SyncSettings(), slices: [ServiceEndpoints(KubernetesObject(slice))], nodes: [node], placement: Placement())
    let synced = wanted([], [sampleService("web", spec)], sync: sync)
    let found = synced.instances.values.map {
      "\($0.service.address):\($0.service.port) \($0.readiness?.isReady ?? false)"
    }
    #expect(found.sorted() == expected)
    let mistyped = sampleService("web", spec, annotations: ["consul.hashicorp.com/service-port": "htp"])
    #expect(wanted([], [mistyped], sync: sync, after: synced).instances == synced.instances)
  }

  @Test func syncingCanBeLimitedByNamespaceAndType() {
    let balanced = sampleService("web", #"{"type": "LoadBalancer"}"#)
    var settings = SyncSettings()
    settings.includesClusterIPs = false
    #expect(settings.admits(balanced) && !settings.admits(sampleService()))
    settings.namespaces = ["other"]
    #expect(!settings.admits(balanced))
    settings.namespaces = ["default"]
    settings.deniedNamespaces = ["default"]
    #expect(!settings.admits(balanced))
  }

  @Test(arguments: [
    (#"token created via login: {"pod":"a/b","pod-uid":"u"}"#, true), (#"x: {"pod":"a/b"}"#, false),
    (#"x: {"pod":"../secrets","pod-uid":"u"}"#, false), (#"x: {"pod":"a/b/log","pod-uid":"u"}"#, false),
    ("by hand", false),
  ])
  func onlyTokensThatNameAPodAreCollected(description: String, hasOwner: Bool) {
    #expect((TokenCollector.Owner(description: description) != nil) == hasOwner)
  }
}
