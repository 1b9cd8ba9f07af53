import Model
import Testing

@testable import ProconsulKubernetes

struct ScaleDownTests {
  /// Each word is a server's name. `*` marks the leader, `!` an unhealthy server and `?` a non-voter.
  private static let cases: [(node: String, size: Int, servers: String, step: ScaleDown.Step)] = [
    ("s2", 3, "s0* s1 s2", .stop),
    ("s2", 3, "s0! s1! s2*", .stop),
    ("s2", 3, "s0* s1 s2 s3", .wait),
    ("s2", 3, "s0* s1 s2 s3!", .remove(id: "id-s3", node: "s3")),
    ("s2", 1, "s0* s1 s2", .leave),
    ("s1", 1, "s0* s1 s2", .wait),
    ("s1", 1, "s0* s1", .leave),
    ("s2", 1, "s0* s1", .leave),
    ("s9", 3, "s0* s1 s2 s10 s9", .wait),
    ("s2", 1, "s0 s1* s2", .wait),
    ("s1", 1, "s0 s1* s2", .transferLeadership(id: "id-s0")),
    ("s4", 3, "s2 s1 s0! s3 s4*", .transferLeadership(id: "id-s1")),
    ("s2", 1, "s0* s1! s2", .remove(id: "id-s1", node: "s1")),
    ("s2", 1, "s0! s1* s2", .waitForHealth),
    ("s2", 1, "s0? s1* s2", .waitForHealth),
    ("s2", 2, "s0* s1! s2", .waitForHealth),
    ("s4", 3, "s0* s1! s2 s3 s4", .leave),
    ("s4", 3, "s0* s1! s2! s3 s4", .waitForHealth),
    ("s0", 1, "s0 other1 other2*", .stop),
    ("s1", 1, "s0 s1 other2*", .leave),
  ]

  @Test(arguments: cases.indices) func surplusServersLeaveWhileTheOthersKeepAQuorum(row: Int) {
    let example = Self.cases[row]
    let servers = example.servers.split(separator: " ").map { word in
      let name = String(word.prefix { $0.isLetter || $0.isNumber })
      return """
        {"ID": "id-\(name)", "Name": "\(name)", "Leader": \(word.last == "*"), "Healthy": \(word.last != "!"),
         "Voter": \(word.last != "?")}
        """
    }
    let health = document(#"{"Servers": [\#(servers.joined(separator: ","))]}"#)
    #expect(ScaleDown(node: example.node, size: example.size).next(given: health) == example.step, "\(example)")
  }

  @Test func stoppingOrUninstallingAllServersRemovesNone() {
    func size(_ json: String) -> Int? { ServerSet.size(of: KubernetesObject(document(json))) }
    #expect(size(#"{"spec": {"replicas": 3}}"#) == 3)
    #expect(size(#"{"spec": {"replicas": 0}}"#) == nil)
    #expect(size(#"{"metadata": {"deletionTimestamp": "2027-01-01T00:00:00Z"}, "spec": {"replicas": 1}}"#) == nil)
    #expect(ServerSet.size(of: nil) == nil)
  }

  @Test(arguments: [
    ("s0", #"{"bootstrap_expect": 1}"#, false), ("s1", #"{"bootstrap_expect": 1}"#, true),
    ("s2", #"{"bootstrap_expect": 3}"#, false), ("s3", #"{"bootstrap_expect": 3}"#, true), ("s3", "{}", false),
  ])
  func onlyTheExpectedServersMayBootstrap(node: String, configuration: String, mustNot: Bool) {
    #expect(ServerSecrets.mustNotBootstrap(node, given: document(configuration)) == mustNot)
  }
}
