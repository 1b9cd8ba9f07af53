import Model
import Testing

@testable import ProconsulKubernetes

struct SidecarInjectionTests {
  private func refusal(_ pod: SamplePod) -> String {
    do { _ = try pod.injected() } catch { return error.description }
    return "accepted"
  }

  @Test func aPodsOwnAnnotationWinsOverADefault() {
    var settings = InjectionSettings()
    settings.defaultAnnotations = ["connect-inject": "true", "enable-metrics": "true"]
    let pod = settings.addingDefaults(to: SamplePod(annotations: ["connect-inject": "false"]).object)
    #expect(pod.annotations[Annotations.prefix + "connect-inject"] == "false")
    #expect(pod.annotations[Annotations.prefix + "enable-metrics"] == "true")
  }

  @Test(arguments: ["default", "*"]) func aDeniedNamespaceOwnsNoName(denied: String) throws {
    var ownership = ServiceOwnership()
    ownership.placement.deniedNamespaces = ["other"]
    try ownership.check("web", of: SamplePod().object)
    ownership.placement.deniedNamespaces.append(denied)
    #expect(throws: ObjectProblem.self) { try ownership.check("web", of: SamplePod().object) }
  }

  @Test(arguments: [
    ("connect-service", "api"), ("connect-service", "web,api"), ("connect-service-port", "https"),
    ("connect-service-port", "65536"), ("connect-service-upstreams", "db"), ("connect-service-upstreams", "db:8080"),
    ("connect-service-upstreams", "db:1,db:2"), ("connect-service-upstreams", "db:1,cache:1"),
    ("connect-service-upstreams", "db.team:1"), ("connect-service-upstreams", "db.svc.team.ns:1"),
    ("connect-service-upstreams", "db.svc.a.peer.b.dc:1"), ("connect-service-upstreams", "prepared_query"),
    ("transparent-proxy", "yes"), ("transparent-proxy-exclude-inbound-ports", "80,http"),
    ("transparent-proxy-exclude-outbound-cidrs", "10.0.0.0/33"), ("transparent-proxy-exclude-uids", "root"),
    ("service-meta-pod-uid", "x"), ("service-meta-consul-x", "x"), ("service-meta-a.b", "x"), ("service-weight", "0"),
    ("sidecar-proxy-memory-limit", "64MB"), ("prometheus-scrape-port", "8080"), ("shutdown-delay-seconds", "31"),
    ("envoy-extra-args", "-l debug"), ("connect-servce", "web"),
  ])
  func aRefusalNamesTheAnnotation(name: String, value: String) {
    #expect(refusal(SamplePod(annotations: [name: value])).hasPrefix("annotation consul.hashicorp.com/\(name): "))
  }

  @Test(arguments: [
    (SamplePod(spec: ["serviceAccountName": "default"]), "serviceAccountName"),
    (SamplePod(spec: ["serviceAccountName": "consul"]), "belongs to the servers"),
    (SamplePod(spec: ["hostNetwork": true]), "hostNetwork"),
    (SamplePod(spec: ["securityContext": ["runAsUser": 5995]]), "would bypass"),
    (SamplePod(spec: ["initContainers": [["name": "consul-proxy"]]]), "container name"),
    (SamplePod(container: ["ports": [["containerPort": 20000]]]), "port 20000"),
    (SamplePod(container: ["livenessProbe": ["httpGet": ["port": 8080, "scheme": "HTTPS"]]]), "HTTPS livenessProbe"),
    (SamplePod(container: ["lifecycle": ["preStop": ["httpGet": ["port": "http"]]]]), "preStop hook"),
  ])
  func aPodThatCannotWorkIsRefused(pod: SamplePod, reason: String) {
    #expect(refusal(pod).contains(reason))
  }

  @Test(arguments: [
    ("db:1", "service db   1"), ("db:1:dc2", "service db dc2  1"), ("db.svc:1", "service db   1"),
    ("db.svc.dc2.dc:1", "service db dc2  1"), ("db.svc.default.ns.east.peer:1", "service db  east 1"),
    ("prepared_query:near.db:1", "prepared_query near.db   1"),
  ])
  func upstreamsAreReadInEveryForm(text: String, meaning: String) throws {
    let it = try #require(try UpstreamSyntax.parse(text, hasNamespaces: false))
    #expect(
      "\(it.destinationType) \(it.destinationName) \(it.datacenter) \(it.destinationPeer) \(it.localBindPort)"
        == meaning)
  }

  @Test(arguments: [
    ("db:1", "/db "), ("db.team:1", "team/db "), ("db.team:1:dc2", "team/db dc2"),
    ("db.svc.Team.ns.dc2.dc:1", "team/db dc2"),
  ])
  func upstreamsMayNameMirroredNamespaces(text: String, meaning: String) throws {
    let it = try #require(try UpstreamSyntax.parse(text, hasNamespaces: true))
    #expect("\(it.destinationNamespace)/\(it.destinationName) \(it.datacenter)" == meaning)
  }

  @Test func onlyTheRedirectionHasPrivilegesAndBothStartBeforeThePodsOwn() throws {
    let containers = try SamplePod(spec: ["initContainers": [["name": "own"]]]).injected().spec.items("initContainers")
    #expect(containers.map { $0.text("name") } == ["consul-redirect", "consul-proxy", "own"])
    #expect(containers.map { $0["securityContext"]?["capabilities"]?["add"] } == [["NET_ADMIN"], [], nil])
    #expect(containers.map { $0["restartPolicy"] } == [nil, "Always", nil])
  }

  @Test func probesAreLedThroughTheSidecarAndItsRegistrationExposesThem() throws {
    let pod = try SamplePod(container: [
      "readinessProbe": ["httpGet": ["path": "up?deep", "port": "http"]], "startupProbe": ["grpc": ["port": 9090]],
      "livenessProbe": ["tcpSocket": ["port": "http"], "periodSeconds": 3],
    ]).injected()
    let own = pod.spec.items("containers")[0]
    #expect(own["readinessProbe"] == ["httpGet": ["path": "up?deep", "port": 20300]])
    #expect(own["startupProbe"] == ["grpc": ["port": 20301]])
    #expect(own["livenessProbe"] == ["httpGet": ["path": "/probe/8080", "port": 20200], "periodSeconds": 3])
    let exposed = try PodOptions(pod, hasNamespaces: false).exposedPaths.map {
      "\($0.listenerPort) \($0.protocol) \($0.localPathPort)\($0.path)"
    }
    #expect(exposed == ["20300 http 8080/up", "20301 http2 9090/grpc.health.v1.Health/Check"])
    #expect(pod.spec.items("initContainers")[0].items("command").contains("-exclude-inbound-port=20301"))
  }

  @Test(arguments: [
    ["transparent-proxy": "false"], ["transparent-proxy-overwrite-probes": "false"],
    ["transparent-proxy-exclude-inbound-ports": "8080"],
  ])
  func probesThatNeedNoSidecarStay(annotations: [String: String]) throws {
    let probe: Dynamic = ["httpGet": ["port": 8080]]
    let pod = try SamplePod(annotations: annotations, container: ["readinessProbe": probe]).injected()
    #expect(pod.spec.items("containers")[0]["readinessProbe"] == probe)
  }

  @Test func whatAContainerSetsItselfStays() throws {
    let own: [String: Dynamic] = [
      "env": [["name": "CONSUL_HTTP_ADDR", "value": "mine"]], "lifecycle": ["preStop": ["exec": [:]]],
    ]
    let container = try SamplePod(container: own).injected().spec.items("containers")[0]
    #expect(container["env"] == own["env"])
    #expect(container["lifecycle"] == own["lifecycle"])
  }

  @Test func theShutdownDelayFitsIntoTheGracePeriod() throws {
    let pod = try SamplePod(spec: ["terminationGracePeriodSeconds": 4]).injected()
    #expect(pod.spec.items("containers")[0]["lifecycle"] == ["preStop": ["sleep": ["seconds": 2]]])
  }

  @Test func aCopyOfAnInjectedPodGetsNoSecondSidecar() throws {
    #expect(try SidecarInjection(SamplePod().injected(), fallbackName: "web", InjectionSettings()).patch.isEmpty)
  }
}
