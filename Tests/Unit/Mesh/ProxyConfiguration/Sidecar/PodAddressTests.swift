import Model
import ProconsulMeshRules
import Testing

@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

struct PodAddressTests {
  private let home = TestDatacenter()

  /// Registers a pod of `pg` at 10.1.0.NUMBER.
  private func pod(_ number: Int, port: Int = 5432, namespace: String = "a", _ addresses: PodAddress...) {
    home.registerSidecar(of: "pg", node: "pod-\(number)") { _, sidecar in
      sidecar.address = "10.1.0.\(number)"
      sidecar.meta = [SelectingServices.key: "", "k8s-namespace": namespace]
      sidecar.proxy.value.localServicePort = port
      for pod in addresses { sidecar.taggedAddresses[pod.tag] = ServiceAddress(address: pod.address, port: pod.port) }
    }
  }

  /// The cluster to which the pod 10.1.0.1 of a service sends connections to an address.
  private func cluster(at address: String, from service: String) throws -> ProxyCluster? {
    var registration = try home.registration(of: service, #"{"Mode": "transparent"}"#)
    registration.service.address = "10.1.0.1"
    registration.service.meta = [SelectingServices.key: ""]
    var inputs = StateInputs([home])
    let snapshot = ProxySnapshot.make(for: registration, from: &inputs)
    let chain = snapshot.listeners.flatMap(\.chains).first { $0.match.destinations.contains("\(address)/32") }
    return snapshot.clusters.first { $0.name == chain?.cluster }
  }

  private func reached(_ address: String, from service: String = "shop") throws -> [String]? {
    try home.endpoints(cluster(at: address, from: service)?.source)?.map(\.address).sorted()
  }

  @Test(arguments: ["shop", "pg"])
  func `A cluster IP leads to the pods that its Service selects, and to machines`(caller: String) throws {
    let all = PodAddress(service: "a/any", "10.96.0.3")
    pod(1, PodAddress(service: "a/rw", "10.96.0.1"), all)
    pod(2, PodAddress(service: "a/ro", "10.96.0.2"), all)
    pod(3, port: 0)
    home.registerSidecar(of: "pg", node: "machine")
    #expect(try reached("10.96.0.1", from: caller) == ["10.1.0.1", "192.0.2.1"])
    #expect(try reached("10.96.0.2", from: caller) == ["10.1.0.2", "192.0.2.1"])
    #expect(try reached("10.96.0.3", from: caller) == ["10.1.0.1", "10.1.0.2", "192.0.2.1"])
  }

  @Test(arguments: [
    (#"{"Filter": "Service.Port != 1"}"#, ["10.1.0.1", "10.1.0.2"]), (#"{"OnlyPassing": true}"#, ["10.1.0.1"]),
  ])
  func `A subset's filter takes precedence over the selector, within the Service's namespace`(
    subset: String, expected: [String]
  ) throws {
    pod(1, PodAddress(service: "a/rw", "10.96.0.1"))
    pod(2)
    pod(3, namespace: "b")
    try home.write(
      #"{"Kind": "service-resolver", "Name": "pg", "DefaultSubset": "all", "Subsets": {"all": \#(subset)}}"#)
    #expect(try reached("10.96.0.1") == expected)
  }

  @Test func `A pod dials the others behind a headless Service with mutual TLS, and itself without`() throws {
    for number in [1, 2] { pod(number, PodAddress("10.1.0.\(number)", port: 5432)) }
    let other = try #require(try cluster(at: "10.1.0.2", from: "pg"))
    #expect(other.discovery == .original)
    #expect(other.tls?.identities == ["spiffe://td.consul/ns/default/dc/dc1/svc/pg"])
    #expect(try cluster(at: "10.1.0.1", from: "pg") == nil)
  }
}
