import Model
import ProconsulKernel
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulEnrollment
@testable import ProconsulStore
@testable import ProconsulSubjects

@Suite struct AdmissionTests {
  private static let now = Timestamp(unixSeconds: EnrolledDatacenter.creation)
  private static let blueID = Identifier.derived(from: "blue")
  private let catalog = Catalog()

  /// Each token has its id as its secret.
  init() throws {
    let tokens: [String: (inout JoinTokenRecord) -> Void] = [
      "any": { _ in }, "server": { $0.isServer = true }, "named": { $0.node = "legacy" },
      "blue": { ($0.partition, $0.partitionID) = ("blue", Self.blueID) },
      "deleted": { ($0.partition, $0.partitionID) = ("blue", "an earlier partition") },
      "expired": { $0.expiresAt = Self.now }, "revoked": { $0.status = .revoked },
      "used": { ($0.usesMax, $0.uses) = (2, 2) },
    ]
    var blue = Partition(name: "blue")
    blue.id = Self.blueID
    catalog.apply(Command(PartitionCommand(.set, blue)))
    let enrolled = try EnrolledDatacenter(.enforced)
    catalog.enroll { edit in
      edit.publish(enrolled)
      for (id, limit) in tokens {
        var token = JoinTokenRecord()
        token.id = id
        token.secretHash = Secret(id).digest
        token.expiresAt = Self.now.adding(.seconds(1))
        limit(&token)
        edit.put(token)
      }
      for machine in [Machine("web"), Machine("alive", isServer: true), Machine("failed", isServer: true)] {
        edit.put(machine)
      }
      edit.expel(Machine("stolen"))
      var ephemeral = Machine("ephemeral")
      ephemeral.forgetAfter = .minutes(5)
      edit.put(ephemeral)
    }
    catalog.register("legacy", id: Machine("legacy").nodeID, address: "192.0.2.1")
  }

  private func decision(_ machine: Machine, _ adjust: (inout Applicant) -> Void = { _ in }) -> String {
    var applicant = Applicant(
      machine: machine, address: "192.0.2.9", joinSecretHash: Secret(machine.joinTokenID).digest)
    adjust(&applicant)
    switch Admission(applicant, catalog.store.current, now: Self.now, isAlive: { $0.node == "alive" }) {
    case .known: return "known"
    case .admitted(_, let former): return former == nil ? "admitted" : "replaces"
    case .refused(let refusal): return "\(refusal.kind.rawValue): \(refusal)"
    }
  }

  @Test(arguments: [
    (Machine("new", token: "any"), "admitted"), (Machine("new", isServer: true, token: "server"), "admitted"),
    (Machine("web"), "known"), (Machine("web", token: "expired"), "known"),
    (Machine("new"), "has no join token"), (Machine("new", token: "other"), "unknown-token"),
    (Machine("new", token: "expired"), "expired at"), (Machine("new", token: "revoked"), "was revoked"),
    (Machine("new", token: "used"), "no uses left"), (Machine("new", token: "named"), "only for the node legacy"),
    (Machine("new", token: "blue"), "only for the partition blue"), (Machine("new", token: "deleted"), "was revoked"),
    (Machine("new", token: "server"), "is for servers"),
    (Machine("new", isServer: true, token: "any"), "cannot enroll a server"),
    (Machine("web", isServer: true, token: "any"), "cannot enroll a server"),
    (Machine("web", isServer: true), "no join token"),
    (Machine("WEB", secret: "other", token: "any"), "another machine is enrolled as web"),
    (Machine("failed", secret: "other", token: "any"), "a server is enrolled as failed"),
    (Machine("web", secret: "other", isServer: true, token: "server"), "another machine is enrolled as web"),
    (Machine("failed", secret: "other", isServer: true, token: "server"), "replaces"),
    (Machine("alive", secret: "other", isServer: true, token: "server"), "later"),
    (Machine("stolen", token: "any"), "expelled:"), (Machine("renamed", secret: "stolen", token: "any"), "expelled:"),
    (Machine("stolen", secret: "other", token: "any"), "admitted"),
    (Machine("ephemeral", secret: "other", token: "any"), "later: an ephemeral machine"),
    (Machine("legacy", token: "any"), "the catalog has another node"), (Machine("legacy", token: "named"), "admitted"),
    (Machine("legacy", secret: "other", token: "named"), "the catalog has another node"),
    (Machine("a\" { policy = \"write", token: "any"), "cannot be enrolled"),
  ])
  func aMachineIsAdmittedOnlyWithinTheLimitsOfItsToken(machine: Machine, expected: String) {
    #expect(decision(machine).contains(expected))
  }

  @Test(arguments: ["any", "expired", "revoked", "named"])
  func aWrongSecretRevealsNothingAboutTheToken(id: String) {
    #expect(decision(Machine("web", secret: "other", token: id)) { $0.joinSecretHash = "" }.hasPrefix("unknown-token"))
  }

  @Test func theAgentOfANodeEnrollsFromThatNodesAddress() {
    #expect(decision(Machine("legacy", token: "any")) { $0.address = "192.0.2.1" } == "admitted")
  }

  @Test(arguments: ["alive", "copy"])
  func theCopyOfALiveMachineIsRefusedUnderAnyName(name: String) {
    let original = Machine("alive", isServer: true)
    catalog.register("alive", id: original.nodeID, address: "192.0.2.2")
    var copy = Machine(name, secret: "other", isServer: true, token: "server")
    copy.nodeID = original.nodeID
    #expect(decision(copy).hasPrefix("denied: this machine is a copy of alive"))
    #expect(!decision(copy) { $0.address = "192.0.2.2" }.hasPrefix("denied"))
  }

  @Test func theCredentialsOfALiveMachineDoNotWorkWithAnotherNodeID() {
    var copy = Machine("alive", isServer: true)
    copy.nodeID = Identifier.random()
    #expect(decision(copy).hasPrefix("later"))
  }

  @Test func aCertificateReplacesTheTokenButNeitherANameNorAnExpulsion() {
    let certified: (inout Applicant) -> Void = { $0.isCertified = true }
    #expect(decision(Machine("new"), certified) == "admitted")
    #expect(decision(Machine("web", secret: "other"), certified).contains("another machine"))
    #expect(decision(Machine("stolen"), certified).hasPrefix("expelled"))
  }

  @Test func onlyServersPassAnApplicantToTheLeaderAndOnlyAMachineAcknowledgesForItself() {
    let context = WriteContext(state: catalog.store.current, datacenter: "dc1", components: Components())
    let forged = MachineAdmit(applicant: Applicant(machine: Machine("new", isServer: true), isSender: true))
    #expect(throws: ServerError.onlyServersAdmit) { _ = try forged.prepare(context) }
    #expect(throws: ServerError.permissionDenied("this machine is not enrolled")) {
      _ = try RevisionAcknowledge("any", by: Machine("web", secret: "other")).prepare(context)
    }
  }

  @Test func aChangeToRecordsThatWereChangedMeanwhileWritesNothing() {
    var late = EnrollmentEdit(catalog.store.current)
    late.put(Machine("first"))
    late.put(Machine("contested", secret: "late"))
    catalog.enroll { $0.put(Machine("contested")) }
    catalog.apply(Command(late.change))
    #expect(catalog.store.current.machine("first", in: .default) == nil)
    #expect(catalog.store.current.machine("contested", in: .default) == Machine("contested"))
  }

  @Test func aRestoreKeepsThePresentEnrollmentInsteadOfTheArchives() throws {
    var archive: [UInt8] = []
    try catalog.store.current.write { archive += $0 }
    catalog.enroll {
      $0.expel(Machine("web"))
      $0.put(Machine("later"))
    }
    archive += EnrollmentSubject.recordsOutlastingRestore(in: catalog.store.current)
    var decoder = SnapshotDecoder()
    try archive.withUnsafeBytes { try decoder.consume($0) }
    let restored = try decoder.finish().snapshot
    #expect(restored.machines.map(\.node) == ["alive", "ephemeral", "failed", "later"])
    #expect(
      restored.isExpelled(Machine("web")) && restored.enrolledDatacenter == catalog.store.current.enrolledDatacenter)
  }
}
