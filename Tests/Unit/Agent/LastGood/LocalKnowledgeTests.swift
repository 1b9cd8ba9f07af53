import Model
import ProconsulKernel
import Testing

@testable import ProconsulBaseSubjects

@Suite struct LocalKnowledgeTests {
  private let own = instance("own", on: "here")
  private let web = HealthServiceNodes(service: "web")
  private var cached: [ServiceInstance] { [own, instance("a", on: "A"), instance("b", on: "b")] }

  private func healthy(_ own: [ServiceInstance], _ change: (inout LocalKnowledge) -> Void = { _ in }) -> [String]? {
    var knowledge = LocalKnowledge(own)
    change(&knowledge)
    return web.corrected(cached, by: knowledge)?.healthy
  }

  @Test func nothingIsCorrectedWhileAllAgrees() { #expect(healthy([own]) { $0.members = ["a": true] } == nil) }

  @Test func theAgentsOwnChecksAndDeregistrationsCount() {
    #expect(healthy([instance("own", on: "here", .critical)]) == ["a", "b"])
    #expect(healthy([own]) { $0.add(check(CheckID.nodeMaintenance, on: "here", .critical)) } == ["a", "b"])
    #expect(healthy([]) == ["a", "b"])
  }

  @Test func theListOfAllServicesIsCorrectedToo() {
    let knowledge = LocalKnowledge([instance("own", on: "here", .critical)])
    #expect(ServiceDump().corrected(.init(instances: cached), by: knowledge)?.instances.healthy == ["a", "b"])
  }

  @Test func gossipTakesOutADeadNodeButNeverTheLastInstance() {
    #expect(healthy([own]) { $0.members = ["a": false] } == ["own", "b"])
    #expect(healthy([]) { $0.members = ["a": false, "b": false] } == ["a", "b"])
  }

  @Test func centralMaintenanceStaysAndCoversANewInstanceOfTheNode() {
    var cached = cached
    cached[0].checks.append(Row(check(CheckID.centralMaintenance(of: ""), on: "here", .critical)))
    #expect(web.corrected(cached, by: LocalKnowledge([own])) == nil)
    #expect(web.corrected(cached, by: LocalKnowledge([instance("new", on: "here")]))?.healthy == ["a", "b"])
  }

  @Test(arguments: ["own", "new"]) func anInstanceThatIsDeployedAgainHasItsNewPort(id: String) {
    let corrected = web.corrected([own], by: LocalKnowledge([instance(id, on: "here", port: 81)]))
    #expect(corrected?.map(\.service.value.port) == [81] && corrected?.healthy == [id])
  }

  @Test func aNewInstanceNeedsBothTokensToBeKnownToPermitIt() {
    let both = [own, instance("new", on: "here")]
    #expect(healthy(both) == ["own", "a", "b", "new"])
    #expect(healthy(both) { $0.reader = { nil } } == nil)
    #expect(web.corrected(cached, by: LocalKnowledge(both, isPermitted: false)) == nil)
  }

  @Test func anInstanceAppearsOnlyWhereTheQuerySelectsIt() {
    let green = LocalKnowledge([instance("own", on: "here", tags: ["green"])])
    let blue = HealthServiceNodes(service: "web", tags: ["blue"])
    #expect(blue.corrected([instance("own", on: "here", tags: ["blue"])], by: green) == [])
    var imported = web
    imported.peer = "west"
    let others = [blue, imported, HealthServiceNodes(service: "db"), HealthServiceNodes(service: "web", connect: true)]
    #expect(others.allSatisfy { $0.corrected([], by: green) == nil })
    var elsewhere = green
    elsewhere.scope = Scope(namespace: "shop", partition: "")
    #expect(web.corrected([], by: elsewhere) == nil)
  }

  @Test func aCheckMovesToTheListOfItsNewStatus() {
    let knowledge = LocalKnowledge([instance("own", on: "here", .critical)])
    #expect(
      HealthChecksInState(status: "passing").corrected(own.checks, by: knowledge)?.map(\.value.checkID) == [
        CheckID.serfHealth
      ])
    #expect(HealthChecksInState(status: "critical").corrected([], by: knowledge)?.map(\.value.checkID) == ["c"])
  }
}
