import Model
import Testing

@testable import ProconsulKernel
@testable import ProconsulPeering
@testable import ProconsulStore
@testable import ProconsulSubjectTestSupport

@Suite struct PeeringQueryTests {
  @Test func aPeersRootsCountOnlyWhileTheExportAndThePeeringLast() {
    let cluster = PeeredCluster("east")
    cluster.stop()
    cluster.addPeering("west", dials: false)
    var bundle = TrustBundle()
    bundle.peerName = "west"
    cluster.apply(Command(PeeringCommand.writeBundle(bundle)))
    func peers(_ service: String) -> [String] {
      TrustBundlesOfService(service).evaluate(cluster.state).value.bundles.map(\.peerName)
    }
    #expect(peers("web").isEmpty)
    cluster.export(["web"], to: "west")
    #expect(peers("web") == ["west"] && peers("db").isEmpty)
    cluster.export(["*"], to: "west")
    #expect(peers("db") == ["west"] && peers("consul").isEmpty)
    cluster.apply(Command(PeeringCommand.terminate(id: "accepted")))
    #expect(peers("db").isEmpty && TrustBundleRead(peer: "west").evaluate(cluster.state).value.bundle == nil)
  }
}
