import Basics
import Model
import ProconsulAuthorization
import ProconsulCertificates
import ProconsulMeshRules
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

@Suite struct ConfigApplyTests {
  private let catalog = Catalog.keepingConfigHistory()
  private let samples = SampleEntries.texts.filter { !$0.contains("inline-certificate") }

  @Test func entriesThatDependOnEachOtherChangeTogetherOrNotAtAll() throws {
    try catalog.applyAll([redirecting("x", to: "y"), speaking("x", "http"), speaking("y", "http")])
    let before = catalog.configuration
    let refused = try catalog.applyAll([speaking("other", "http"), speaking("x", "grpc")])
    #expect(refused.problems.map(\.position) == [1] && catalog.configuration == before)
    let report = try catalog.applyAll([speaking("x", "grpc"), speaking("y", "grpc")])
    #expect(report.problemText == "" && report.index == catalog.index)
    #expect(["x", "y"].allSatisfy { ServiceProtocol.of($0, in: catalog.state) == "grpc" })
  }

  @Test func everyKindIsWrittenInAnyOrderFoundUnchangedAndUndone() throws {
    let report = try catalog.applyAll(samples.reversed()) { $0.options.set = "all" }
    #expect(report.problemText == "" && report.changes.count == samples.count)
    #expect(catalog.entries.allSatisfy { $0.owningSet == "all" })
    #expect(try ConfigReport(messagePack: report.messagePack).json == report.json)
    #expect(try catalog.applyAll(samples) { $0.prune(set: "all") }.changes.isEmpty)
    #expect(try catalog.applyAll(samples).changes.isEmpty)
    #expect(try catalog.rollBack(report.index) { $0.undoesOne = true }.problemText == "")
    #expect(catalog.entries.isEmpty)
  }

  @Test func aViolationIsBlamedOnTheEntryThatNamesItsCause() throws {
    let splitter = #"{"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 100, "ServiceSubset": "v9"}]}"#
    #expect(try catalog.applyAll([speaking("web", "http"), splitter]).problems.map(\.position) == [1])
  }

  @Test func aChangeBetweenThePlanAndTheLogFailsTheWholeBatch() throws {
    let prepared = try ConfigApply([speaking("a", "http"), speaking("b", "http")]).planned(catalog.context)
    try catalog.write(speaking("b", "grpc"))
    #expect(try catalog.commit(prepared).refusal?.kind == .conflict)
    #expect(catalog.configEntry(.serviceDefaults, "a") == nil)
  }

  @Test(arguments: [RetentionRule(), RetentionRule(duration: .zero)])
  func aDeletionAfterTheReviewedIndexIsAConflict(rule: RetentionRule) throws {
    let catalog = Catalog.keepingConfigHistory(rule)
    let reviewed = try catalog.applyAll([speaking("a", "http")]).index
    catalog.delete(.serviceDefaults, "a")
    #expect(try catalog.applyAll([speaking("a", "grpc")]) { $0.options.unchangedSince = reviewed }.refusal != nil)
    #expect(try catalog.applyAll([speaking("a", "grpc")]) { $0.options.unchangedSince = catalog.index }.refusal == nil)
  }

  /// The reviewed change redirects `x` to `y`, and lists `same` without changing it.
  @Test(arguments: [
    (speaking("same", "grpc"), true), (admitting("y", [("web", "deny")]), true),
    (admitting("*", [("web", "deny")]), true),
    (redirecting("caller", to: "x"), true), (admitting("other", [("web", "deny")]), false),
    (speaking("other", "grpc"), false),
  ])
  func anEntryThatTheReviewDependedOnIsAConflict(written: String, isConflict: Bool) throws {
    let reviewed = try catalog.applyAll([speaking("same", "http")]).index
    try catalog.applyAll([written])
    let report = try catalog.applyAll([speaking("same", "http"), redirecting("x", to: "y")]) {
      $0.options.unchangedSince = reviewed
    }
    #expect((report.refusal?.kind == .conflict) == isConflict)
  }

  @Test func aNewStatusIsNeitherAChangeNorAConflict() throws {
    func gateway(_ port: Int) -> String {
      #"{"Kind": "api-gateway", "Name": "g", "Listeners": [{"Name": "l", "Port": \#(port), "Protocol": "http"}]}"#
    }
    let first = try catalog.applyAll([gateway(1)]).index
    let prepared = try ConfigApply([gateway(2)]).planned(catalog.context)
    var binding = APIGatewayBinding(datacenter: "dc1")
    for case .put(let entry) in binding.changes(in: catalog.state, now: Timestamp(seconds: 1)) {
      catalog.write(entry, .upsertStatusIfUnchanged)
    }
    #expect(try #require(catalog.configEntry(.apiGateway, "g")).modifyIndex > first)
    #expect(try catalog.state.configChanges(of: .entries, after: first).isEmpty)
    #expect(try catalog.commit(prepared).problemText == "")
  }

  @Test func pruningSparesOtherSetsSingleWritesAndCopies() throws {
    try catalog.applyAll([speaking("kept", "http"), speaking("gone", "http")]) { $0.options.set = "one" }
    try catalog.applyAll([speaking("foreign", "http")]) { $0.options.set = "two" }
    try catalog.write(speaking("single", "http"))
    var copy = try #require(catalog.configEntry(.serviceDefaults, "gone"))
    copy.record.name = "copy"
    catalog.write(copy)
    #expect(try catalog.applyAll([]) { $0.prune(set: "one") }.problems.count == 1)
    #expect(try catalog.applyAll([speaking("kept", "http"), "{}"]) { $0.prune(set: "one") }.problems.count == 1)
    #expect(try catalog.applyAll([speaking("kept", "http")]) { $0.prune(set: "one") }.changes.map(\.name) == ["gone"])
    #expect(catalog.entries.map(\.name) == ["copy", "foreign", "kept", "single"])
  }

  @Test func theEntriesOfOthersChangeOnlyByForce() throws {
    try catalog.applyAll([speaking("a", "http")]) { $0.options.set = "one" }
    try catalog.write(speaking("b", "http", meta: #"{"external-source": "kubernetes"}"#))
    let both = [speaking("a", "grpc"), speaking("b", "grpc")]
    #expect(try catalog.applyAll(both) { $0.options.set = "two" }.problems.count == 2)
    let forced = try catalog.applyAll(both) { ($0.options.set, $0.options.isForced) = ("two", true) }
    #expect(forced.problems.isEmpty && forced.warnings.count == 2)
    #expect(catalog.entries.allSatisfy { $0.owningSet == "two" })
  }

  @Test func besideAnOlderServerNothingIsWritten() throws {
    var context = catalog.context
    context.allServersKnow = { _ in false }
    let report = try catalog.commit(ConfigApply([speaking("a", "http")]).planned(context))
    #expect(report.problemText.contains("cannot be atomic") && catalog.entries.isEmpty)
  }

  @Test func aServiceKeepsItsVirtualIPWhenOneEntryReplacesAnother() throws {
    try catalog.applyAll([speaking("a", "http"), speaking("b", "http")]) { $0.options.set = "s" }
    let address = try #require(catalog.state.virtualIPs(of: "b").value?.assigned)
    try catalog.applyAll([#"{"Kind": "service-resolver", "Name": "b"}"#]) { $0.prune(set: "s") }
    #expect(catalog.state.virtualIPs(of: "b").value?.assigned == address)
  }

  @Test func undoingLeavesLaterChangesAndRefusesToLoseOne() throws {
    let index = try catalog.applyAll([speaking("a", "http"), speaking("b", "http")]).index
    try catalog.write(speaking("later", "http"))
    try catalog.write(speaking("b", "grpc"))
    #expect(try catalog.rollBack(index) { $0.undoesOne = true }.problemText.contains("service-defaults/b"))
    try catalog.rollBack(index) { ($0.undoesOne, $0.options.isForced) = (true, true) }
    #expect(catalog.entries.map(\.name) == ["later"])
  }

  @Test func theRollbackOfASetLeavesWhatAnotherSetHasTakenOver() throws {
    let index = try catalog.applyAll([speaking("a", "http"), speaking("b", "http")]) { $0.options.set = "one" }.index
    try catalog.applyAll([speaking("b", "grpc")]) { ($0.options.set, $0.options.isForced) = ("two", true) }
    #expect(try catalog.rollBack(index - 1) { $0.options.set = "one" }.problems.map(\.entry) == ["service-defaults/b"])
    #expect(catalog.entries.count == 2)
  }

  @Test func aMisspeltNameIsNoSuccessfulRollback() throws {
    let index = try catalog.applyAll([speaking("a", "http")]) { $0.options.set = "one" }.index
    #expect(try catalog.rollBack(index) { $0.options.set = "one" }.problemText == "")
    #expect(try catalog.rollBack(0) { $0.options.set = "typo" }.problemText.contains("no set"))
    let report = try catalog.rollBack(0) { ($0.selection.kind, $0.selection.name) = ("service-defaults", "typo") }
    #expect(report.problemText.contains("no entry"))
  }

  @Test func aChangeThatTheHistoryCannotHoldIsAnnounced() throws {
    let catalog = Catalog.keepingConfigHistory(RetentionRule(sizeLimit: 64 << 10))
    #expect(try catalog.applyAll([speaking("a", "http")]).warnings.isEmpty)
    #expect(try catalog.applyAll((0..<100).map { speaking("s\($0)", "http") }).warnings.count == 1)
  }

  @Test func aRollbackBeyondTheHistoryIsRefused() throws {
    let catalog = Catalog.keepingConfigHistory(RetentionRule(duration: .zero))
    let index = try catalog.applyAll([speaking("a", "http")]).index
    #expect(try catalog.rollBack(index - 1).refusal?.kind == .gone)
    #expect(try catalog.rollBack(index) { $0.undoesOne = true }.refusal?.kind == .gone)
    #expect(try catalog.rollBack(index + 1).refusal?.kind == .conflict)
  }

  @Test func aTokenNeitherSeesNorUndoesHalfOfAChange() throws {
    let index = try catalog.applyAll([speaking("own", "http"), speaking("secret", "http")]).index
    var context = catalog.context
    context.access = RequestAuthorization("t", in: .default, Allowing([.serviceRead("own"), .serviceWrite("own")]))
    let page = ConfigListChanges().page(in: catalog.state, for: try context.reader()).value.page
    #expect(page.changes.map(\.name) == ["own"] && page.isFiltered)
    var rollback = ConfigRollback()
    (rollback.index, rollback.undoesOne) = (index, true)
    let error = #expect(throws: ServerError.self) { _ = try rollback.planned(context) }
    #expect(error?.isRefusal == true && error?.description.contains("secret") == false)
  }

  @Test func noPrivateKeyEntersTheHistoryOrAReport() throws {
    let keys = [try PrivateKey.generate(.p256), try PrivateKey.generate(.p256)]
    func certificate(_ key: PrivateKey, days: Int) throws -> String {
      let template = CertificateTemplate(
        .leaf, subject: SubjectName(commonName: "gw.example.com"),
        validity: try Validity(from: 1_800_000_000, days: days),
        usages: [.digitalSignature])
      var entry = InlineCertificate(name: "c")
      (entry.certificate, entry.privateKey) = (
        try CertificateAuthority.root(template, key: key).certificate.pem, key.pem
      )
      return entry.json
    }
    let custom =
      #"{"Kind": "proxy-defaults", "Name": "global", "Config": {"key": \#(Dynamic.string(keys[0].pem).json)}}"#
    let first = try catalog.applyAll([try certificate(keys[0], days: 1), custom])
    let original = catalog.configuration
    try catalog.applyAll([try certificate(keys[0], days: 2)])
    #expect(try catalog.rollBack(first.index).problemText == "" && catalog.configuration == original)

    let renewal = try catalog.applyAll([try certificate(keys[1], days: 3), speaking("a", "http")])
    #expect(try catalog.rollBack(first.index).problemText.contains("no private keys"))
    #expect(try catalog.rollBack(first.index) { $0.skipsKeys = true }.changes.map(\.name) == ["a"])

    let kept = try catalog.state.configChanges(of: .entries, after: 0) + first.changes + renewal.changes
    for line in keys.flatMap({ $0.pem.split(separator: "\n").dropFirst().dropLast() }) {
      #expect(kept.allSatisfy { $0.messagePack.firstRange(of: Array(line.utf8)) == nil })
    }
    #expect(kept.contains { $0.after?.as(InlineCertificate.self)?.certificate.contains("BEGIN CERTIFICATE") == true })
  }
}
