import Model
import ProconsulMeshRules
import ProconsulTestSupport
import Testing

@testable import ProconsulKubernetes

struct ServiceRoutingTests {
  private static let noPorts: [String: Dynamic] = ["ports": []]

  private func plan(_ pods: [SamplePod], _ services: [KubernetesService], after former: CatalogPlan? = nil)
    -> CatalogPlan
  {
    CatalogPlan(
      pods: pods.compactMap(\.running), services: services, sync: nil, present: former?.instances ?? [:], cluster: "c")
  }

  /// For each pod, its default port and the tags of the addresses that lead to it.
  private func routes(_ plan: CatalogPlan) -> [String] {
    plan.instances.values.filter(\.isProxy).map(\.service).sorted { $0.id < $1.id }.map { sidecar in
      let tags = sidecar.taggedAddresses.compactMap { PodAddress(tag: $0.key, $0.value)?.tag }.sorted()
      return ([String(sidecar.proxy.value.defaultLocalPort)] + tags).joined(separator: " ")
    }
  }

  private func service(_ ports: String, _ more: String = "") -> KubernetesService {
    sampleService("web", #"{"ports": \#(ports)\#(more)}"#)
  }

  @Test(arguments: [
    (#"[{"port": 80, "targetPort": "http"}]"#, "8080 k8s/default/web:0:"),
    (
      #"[{"port": 80, "targetPort": 8080}, {"port": 90, "targetPort": 9090}]"#,
      "8080 k8s/default/web:0: k8s/default/web:90:9090"
    ),
    (#"[{"port": 80, "targetPort": 8080}, {"port": 53, "protocol": "UDP"}]"#, "8080 k8s/default/web:0:"),
    (#"[{"port": 80, "targetPort": "unknown"}]"#, "8080"),
    // The sidecar's own listeners.
    (#"[{"port": 20200}, {"port": 15001}, {"port": 5432}]"#, "8080 k8s/default/web:0:"),
  ])
  func eachPortOfAServiceLeadsToItsTarget(ports: String, expected: String) {
    #expect(
      routes(plan([SamplePod(annotations: ["connect-service-upstreams": "db:5432"])], [service(ports)])) == [expected])
  }

  @Test func anAnnotationKeepsOtherPortsOutOfTheMesh() {
    let pod = SamplePod(annotations: ["connect-service-port": "http"])
    #expect(routes(plan([pod], [service(#"[{"port": 8080}, {"port": 9090}]"#)])) == ["8080 k8s/default/web:0:"])
  }

  @Test func aPodWithoutAPortTakesTheTargetPortUnlessAReadyPodDeclaresIt() {
    let front = service(#"[{"port": 80, "targetPort": 8080}]"#)
    let worker = SamplePod(name: "worker", container: Self.noPorts)
    #expect(routes(plan([worker], [front])) == ["8080 k8s/default/web:0:"])
    #expect(routes(plan([worker], [])) == ["0"])
    #expect(routes(plan([SamplePod(), worker], [front])) == ["8080 k8s/default/web:0:", "0"])
  }

  @Test func aClusterIPEntersTheMeshWithItsFirstReadyPodAndThenStays() {
    let front = service(#"[{"port": 8080}]"#)
    let starting = SamplePod(isReady: false)
    #expect(routes(plan([starting], [front])) == ["8080"])
    #expect(routes(plan([starting], [front], after: plan([SamplePod()], [front]))) == ["8080 k8s/default/web:0:"])
  }

  @Test func ofSeveralServicesTheOneWithMostReadyPodsGetsTheClusterIP() {
    func api(_ name: String) -> SamplePod {
      SamplePod(name: name, annotations: ["connect-service": "api"], spec: ["serviceAccountName": "api"])
    }
    let front = service(#"[{"port": 8080}]"#)
    let tied = plan([SamplePod(), api("api-1")], [front], after: plan([SamplePod()], [front]))
    #expect(tied.virtualIPs == ["web": ["10.96.0.9"]])
    #expect(Array(tied.problems.keys) == ["Service default/web"])
    #expect(plan([SamplePod(), api("api-1"), api("api-2")], [front], after: tied).virtualIPs == ["api": ["10.96.0.9"]])
  }

  @Test func aServiceThatMissesTheDefaultPortIsReportedAndKeptFromGateways() {
    let pod = SamplePod(container: ["ports": [["containerPort": 9090], ["containerPort": 8080]]])
    for (port, isDefault) in [(9090, true), (8080, false)] {
      let made = plan([pod], [service(#"[{"port": \#(port)}]"#)])
      #expect(made.problems.isEmpty == isDefault)
      #expect(
        made.instances.values.first(where: \.isProxy)?.service.meta[SelectingServices.key]
          == SelectingServices.value(isDefault ? ["web"] : []))
    }
  }

  @Test func aVirtualServiceGetsItsClusterIPUnlessThatWouldReachOtherPods() {
    let services = [service(#"[{"port": 8080}]"#)]
    func addresses(_ pods: [SamplePod], resource: String = "default/web") -> [String]? {
      var made = plan(pods, services)
      made.add([VirtualService(name: "web", key: resource)], services: services, pods: pods.compactMap(\.running))
      return made.virtualIPs["web"]
    }
    #expect(addresses([]) == ["10.96.0.9"])
    #expect(addresses([SamplePod(isReady: false)]) == ["10.96.0.9"])
    #expect(addresses([SamplePod()]) == ["10.96.0.9"])
    #expect(addresses([SamplePod(namespace: "staging")]) == nil)
    #expect(addresses([], resource: "staging/web") == nil)
  }

  @Test func aPodIsNamedAfterItsOldestServiceWithTheShortestName() {
    let services = [("db", 2), ("pg-headless", 1), ("pg-rw", 1)].map { name, day in
      let metadata: Dynamic = ["name": .string(name), "creationTimestamp": .string("2026-01-0\(day)T00:00:00Z")]
      return KubernetesService(KubernetesObject(["metadata": metadata]))
    }
    #expect(services.min(by: KubernetesService.namesPodsBefore)?.name == "pg-rw")
  }

  @Test func aServiceThatOmitsPodsIsNoVirtualIP() {
    let both = plan([SamplePod(), SamplePod(name: "web-2", namespace: "staging")], [service(#"[{"port": 8080}]"#)])
    #expect(routes(both) == ["8080 k8s/default/web:0:", "8080"])
    #expect(both.virtualIPs.isEmpty)
  }

  @Test(arguments: [
    (["transparent-proxy": "true"], "8080 k8s/:7000:7000 k8s/:8080:"), (["transparent-proxy": "false"], "8080"),
    (["transparent-proxy": "true", "transparent-proxy-exclude-inbound-ports": "7000"], "8080 k8s/:8080:"),
  ])
  func aPodBehindAHeadlessServiceIsDialedAtItsRedirectedPorts(annotations: [String: String], expected: String) {
    let ports: Dynamic = [["containerPort": 8080], ["containerPort": 7000]]
    let pod = SamplePod(annotations: annotations, container: ["ports": ports], isReady: false)
    #expect(routes(plan([pod], [service("[]", #", "clusterIP": "None""#)])) == [expected])
  }
}
