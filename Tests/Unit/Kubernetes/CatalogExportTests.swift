import Model
import Testing

@testable import ProconsulKubernetes

struct CatalogExportTests {
  private func instance(_ service: String = "db", _ address: String = "10.0.0.1", port: Int = 5432)
    -> CatalogExport.Instance
  {
    CatalogExport.Instance(service: service, address: address, ports: ["default": port], isHealthy: true)
  }

  private func export(_ instances: [CatalogExport.Instance], after former: CatalogExport? = nil) -> CatalogExport {
    CatalogExport(instances, prefix: "", namespace: "consul", present: former?.services ?? [])
  }

  @Test func proxiesAndThisClustersInstancesAreLeftOut() {
    let node = document(
      """
      {"Address": "10.0.0.1", "Checks": [{"Status": "critical", "ServiceID": "b"}, {"Status": "warning", "ServiceID": ""}],
       "Services": [{"ID": "a", "Service": "a", "Port": 1}, {"ID": "b", "Service": "b", "Meta": {"k8s-cluster": "other"}},
                    {"Service": "own", "Meta": {"k8s-cluster": "c"}}, {"Service": "proxy", "Kind": "connect-proxy"}]}
      """)
    #expect(
      CatalogExport.Instance.all(on: node, cluster: "c").map { "\($0.service) \($0.isHealthy)" } == [
        "a true", "b false",
      ])
  }

  @Test(
    arguments: [
      ("Old_Mail", "10.0.0.1", "old-mail ClusterIP"), ("db", "db.example.com", "db ExternalName"),
      ("db", "127.0.0.1", nil),
      ("db", "169.254.0.1", nil), ("1st", "10.0.0.1", nil), ("consul", "10.0.0.1", nil),
      ("consul-api", "10.0.0.1", nil),
    ] as [(String, String, String?)])
  func aServiceIsMadeWhereKubernetesCanHaveIt(service: String, address: String, expected: String?) {
    #expect(
      export([instance(service, address)]).services.first.map { "\($0.name) \($0.spec.text("type"))" } == expected)
  }

  @Test func aServiceKeepsItsPortAndItsMeaning() {
    let next = export(
      [instance("my_db", port: 6000), instance("my-db", "10.0.0.2")], after: export([instance("my_db")]))
    #expect(next.services.flatMap { $0.spec.items("ports") }.map { $0.integer("port") } == [5432])
    #expect(next.slices.values.joined().flatMap { $0.json.items("ports") }.map { $0.integer("port") } == [6000])
    #expect(Array(next.problems.keys) == ["my-db"])
  }

  @Test func aServiceIsMadeAgainWhenItsInstancesChangeTheirIPFamily() {
    let moved = [instance("db", "2001:db8::1")]
    let deletion = export(moved, after: export([instance()]))
    #expect(deletion.services.isEmpty)
    #expect(export(moved, after: deletion).services.map { $0.spec.items("ipFamilies") } == [["IPv6"]])
  }

  @Test func slicesAreSplitByPortFamilyAndSize() {
    let many = (0..<1001).map { instance("db", "10.1.\($0 / 250).\($0 % 250)") }
    let slices = Array(export(many + [instance(port: 1), instance("db", "2001:db8::1")]).slices.values.joined())
    #expect(slices.map { $0.json.items("endpoints").count }.sorted() == [1, 1, 1, 1000])
    #expect(Set(slices.map(\.name)).count == 4)
  }
}
