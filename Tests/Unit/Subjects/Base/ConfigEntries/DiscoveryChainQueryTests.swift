import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore
import ProconsulSubjectTestSupport
import Testing

@Suite struct DiscoveryChainQueryTests {
  @Test func aChainChangesWhenTheDatacenterLearnsItsTrustDomain() {
    let store = StateStore()
    let query = DiscoveryChainGet("web", evaluateIn: "dc1")
    let before = store.current
    var root = CARoot()
    (root.id, root.active) = ("a", true)
    var request = CARequest()
    request.op = CARequest.Operation.setRootsAndConfiguration.rawValue
    request.roots = [Row(root)]
    request.config = CAConfiguration()
    request.config?.clusterID = "x"
    store.write { _ = $0.apply(.certificateAuthority(request), index: 7) }

    let isOutdated = store.register(query.evaluate(before).watch, seen: before) { _ in } == nil
    #expect(isOutdated)
    #expect(query.evaluate(store.current).index == 7)
  }
}
