import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulFederation
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Commands in protobuf, as Consul logs them: what they change is found in the next snapshot.
@Suite struct ProtobufCommandTests {
  private let catalog = Catalog()

  private static func message(_ write: (inout ProtobufWriter) -> Void) -> [UInt8] {
    var writer = ProtobufWriter()
    write(&writer)
    return writer.bytes
  }

  private func apply(_ type: UInt8, _ write: (inout ProtobufWriter) -> Void) throws {
    let bytes = [type] + Self.message(write)
    let command = try Command(decoding: bytes)
    #expect(command.type == type && command.encode() == bytes)
    #expect(catalog.apply(command) == .done)
  }

  /// The messages of one type in a snapshot of the state, and in one of the state that is made of that.
  private func kept(_ type: UInt8) throws -> [[UInt8]] {
    let written = try stream(of: catalog.state)
    #expect(try stream(of: restored(written, pieces: 7).current) == written)
    return try records(written, type).map { record in
      try record.withUnsafeBytes { bytes in
        var reader = MessagePackReader(bytes)
        return try reader.binary()
      }
    }
  }

  /// The peering `p1` with the cluster `east`, with a field of a later release.
  private static func peering(state: UInt64, created: UInt64 = 0, modified: UInt64 = 0) -> [UInt8] {
    message {
      $0.string(1, "p1")
      $0.string(2, "east")
      $0.varint(6, state)
      if created > 0 { $0.varint(11, created) }
      if modified > 0 { $0.varint(12, modified) }
      $0.string(99, "later")
    }
  }

  @Test func peeringsAreKeptUntilTheyAreDeleted() throws {
    try apply(35) {
      $0.encoded(1, Self.peering(state: 1))
      $0.message(2) {
        $0.string(1, "p1")
        $0.message(2) { $0.string(1, "once") }
      }
    }
    #expect(try kept(35) == [Self.peering(state: 1, created: 1, modified: 1)])
    let generated = Self.message {
      $0.string(1, "p1")
      $0.message(2) { $0.string(1, "once") }
    }
    #expect(try kept(40) == [generated])

    try apply(35) { $0.encoded(1, Self.peering(state: 3)) }
    #expect(try kept(35) == [Self.peering(state: 3, created: 1, modified: 2)])
    #expect(catalog.indexes["peering"] == 2)

    try apply(37) { $0.string(1, "p1") }
    #expect(try kept(35) == [Self.peering(state: 6, created: 1, modified: 3)])

    try apply(36) { $0.string(1, "west") }
    #expect(try kept(35).count == 1)
    try apply(36) { $0.string(1, "East") }
    #expect(try kept(35).isEmpty && kept(40).isEmpty)
    #expect(catalog.indexes["peering"] == 5)
  }

  @Test func theSecretOfAPeeringIsTheOneThatWasAgreedOnLast() throws {
    try apply(35) { $0.encoded(1, Self.peering(state: 1)) }
    try apply(40) {
      $0.string(1, "p1")
      $0.message(2) { $0.string(1, "once") }
    }
    try apply(40) {
      $0.string(1, "p1")
      $0.message(3) {
        $0.string(1, "once")
        $0.string(2, "stream")
      }
    }
    let pending = Self.message {
      $0.string(1, "p1")
      $0.message(3) { $0.string(2, "stream") }
    }
    #expect(try kept(40) == [pending])
    let active = Self.message {
      $0.string(1, "p1")
      $0.message(3) { $0.string(1, "stream") }
    }
    for step in [4, 5] as [UInt32] {
      try apply(40) {
        $0.string(1, "p1")
        $0.message(step) { $0.string(1, "stream") }
      }
      #expect(try kept(40) == [active])
    }
  }

  @Test func trustBundlesAreKeptUntilTheyAreDeleted() throws {
    try apply(35) { $0.encoded(1, Self.peering(state: 1)) }
    try apply(38) {
      $0.message(1) {
        $0.string(1, "trust.consul")
        $0.string(2, "east")
      }
    }
    let stored = Self.message {
      $0.string(1, "trust.consul")
      $0.string(2, "east")
      $0.varint(6, 2)
      $0.varint(7, 2)
    }
    #expect(try kept(38) == [stored])
    try apply(39) { $0.string(1, "east") }
    #expect(try kept(38).isEmpty)
    #expect(catalog.indexes["peering-trust-bundles"] == 3)
  }

  // MARK: Resources

  private static func id(_ writer: inout ProtobufWriter) {
    writer.string(2, "web")
    writer.message(3) {
      $0.string(1, "catalog")
      $0.string(2, "v2beta1")
      $0.string(3, "Workload")
    }
  }

  private static func resource(version: String, data: String) -> [UInt8] {
    message {
      $0.message(1, id)
      if !version.isEmpty { $0.string(3, version) }
      $0.string(7, data)
    }
  }

  private func write(version: String, data: String) throws {
    try apply(42) {
      $0.varint(1, 1)
      $0.message(2) { $0.encoded(1, Self.resource(version: version, data: data)) }
    }
  }

  private func delete(version: String) throws {
    try apply(42) {
      $0.varint(1, 2)
      $0.message(3) {
        $0.message(1, Self.id)
        $0.string(2, version)
      }
    }
  }

  @Test func aResourceChangesOnlyFromTheVersionThatIsNamed() throws {
    try write(version: "", data: "a")
    #expect(try kept(42) == [Self.resource(version: "1", data: "a")])
    try write(version: "1", data: "b")
    try write(version: "1", data: "c")
    #expect(try kept(42) == [Self.resource(version: "2", data: "b")])
    try delete(version: "1")
    #expect(try kept(42).count == 1)
    try delete(version: "2")
    #expect(try kept(42).isEmpty)
  }

  // MARK: What cannot be carried

  @Test(
    arguments: [
      ([35], .commandWithoutChange(type: 35)), ([38], .commandWithoutChange(type: 38)),
      ([40, 0x0A, 1, 0x70], .commandWithoutChange(type: 40)), ([42, 8, 1], .commandWithoutChange(type: 42)),
      ([36, 0x0A], .malformedMessage(type: 36, .truncated(offset: 1))),
    ] as [([UInt8], CommandError)])
  func whatSaysNothingIsRefusedByAllAlike(bytes: [UInt8], error: CommandError) {
    #expect(throws: error) { try Command(decoding: bytes) }
    #expect(!error.isOfAnotherRelease)
  }
}

/// What datacenters and servers note down for each other.
@Suite struct FederationCommandTests {
  private let catalog = Catalog()

  private static func state(_ datacenter: String, primaryIndex: UInt64 = 0) -> FederationState {
    var state = FederationState()
    (state.datacenter, state.primaryModifyIndex) = (datacenter, primaryIndex)
    return state
  }

  @Test func aSecondaryDatacenterKeepsTheIndexOfThePrimary() throws {
    #expect(catalog.apply(.federationState(FederationStateRequest(.upsert, Self.state("dc2")))) == .bool(true))
    let first = try #require(catalog.state.federationState(of: "DC2").value?.value)
    #expect([first.createIndex, first.modifyIndex, first.primaryModifyIndex] == [1, 1, 1])
    catalog.apply(.federationState(FederationStateRequest(.upsert, Self.state("dc2", primaryIndex: 77))))
    let second = try #require(catalog.state.federationState(of: "dc2").value?.value)
    #expect([second.createIndex, second.modifyIndex, second.primaryModifyIndex] == [1, 2, 77])
    catalog.apply(.federationState(FederationStateRequest(.upsert, Self.state("dc1"))))
    #expect(catalog.state.federationStates().value.map(\.value.datacenter) == ["dc1", "dc2"])
    #expect(catalog.state.federationStates().index == 3 && catalog.state.federationState(of: "dc2").index == 2)
    #expect(catalog.apply(.federationState(FederationStateRequest(.delete, Self.state("dc2")))) == .done)
    #expect(catalog.state.federationState(of: "dc2").value == nil)
    #expect(catalog.state.federationStates().index == 4)
  }

  @Test func systemMetadataIsKeptByKey() {
    var entry = SystemMetadataEntry()
    (entry.key, entry.value) = ("intention-format", Secret("config-entry"))
    #expect(catalog.apply(.systemMetadata(SystemMetadataRequest(.upsert, entry))) == .bool(true))
    let stored = catalog.state.systemMetadata("intention-format")?.value
    #expect(stored?.value == Secret("config-entry") && stored?.createIndex == 1 && stored?.modifyIndex == 1)
    #expect(catalog.indexes["system-metadata"] == 1)
    #expect(catalog.apply(.systemMetadata(SystemMetadataRequest(.delete, entry))) == .done)
    #expect(catalog.state.systemMetadata("intention-format") == nil)
    #expect(catalog.indexes["system-metadata"] == 2)
  }

  @Test func requestsThatAreNotWholeChangeNothing() {
    var jump = FederationStateRequest(.upsert, Self.state("dc2"))
    jump.op = "jump"
    #expect(catalog.apply(.federationState(jump)) == .failed("unknown federation state operation 'jump'"))
    #expect(
      catalog.apply(.federationState(FederationStateRequest())) == .failed("the federation state has no datacenter")
    )
    #expect(catalog.apply(.systemMetadata(SystemMetadataRequest())) == .failed("the system metadata entry has no key"))
    #expect(catalog.indexes.isEmpty)
  }
}

/// What another cluster shares with this one.
@Suite struct ImportedRowTests {
  private let catalog = Catalog()

  private static var registration: RegisterRequest {
    var request = RegisterRequest()
    (request.node, request.address, request.peerName) = ("n", "192.0.2.1", "east")
    request.service = service("web")
    request.checks = [check("c", service: "web"), check("alive")]
    return request
  }

  /// How many registrations a snapshot holds: one for each row.
  private func rowCount() throws -> Int {
    let written = try stream(of: catalog.state)
    #expect(try stream(of: restored(written, pieces: 100).current) == written)
    return try records(written, SnapshotRecord.registration).count
  }

  private func deregister(service: String = "", check: String = "") {
    var request = DeregisterRequest()
    (request.node, request.serviceID, request.checkID, request.peerName) = ("n", service, check, "east")
    #expect(catalog.apply(.deregister(request)) == .done)
  }

  @Test func rowsOfOtherClustersAreKeptBesideTheCatalog() throws {
    catalog.register("n", service: service("web"))
    #expect(catalog.apply(.register(Self.registration)) == .done)
    #expect(try rowCount() == 6)
    #expect(catalog.state.checks(node: "n").value.isEmpty && catalog.state.usage().serviceInstances == 1)
    #expect(catalog.indexes["peer.east:service.web"] == 2 && catalog.indexes["peer.~:service.web"] == 1)
    // The same again changes nothing.
    #expect(catalog.raised { catalog.apply(.register(Self.registration)) }.isEmpty)

    deregister(service: "web")
    #expect(try rowCount() == 4)
    deregister(check: "alive")
    #expect(try rowCount() == 3)
    deregister()
    #expect(try rowCount() == 2)
    #expect(catalog.state.usage().serviceInstances == 1)
  }

  @Test func aRegistrationThatFailsLeavesNoRow() throws {
    var request = Self.registration
    request.service = nil
    #expect(
      catalog.apply(.register(request))
        == .failed(.unknownService("Unknown service ID 'web': register the service before its check 'c'")))
    #expect(try rowCount() == 0)
    #expect(catalog.indexes.isEmpty)
  }
}

@Suite(.needsRecordings)
struct RecordedOtherTablesTests {
  @Test(arguments: ["basic", "full", "cluster", "old-1.10"])
  func tablesWithoutAMeaningHereAreWrittenAsTheyWereRead(name: String) throws {
    let recorded = try Recorded.stream(name)
    let written = try stream(of: restored(recorded).current)
    for type in [31, 35, 38, 40, 42] as [UInt8] {
      #expect(try records(recorded, type) == records(written, type), "type \(type)")
    }
    let states = try Self.states(recorded)
    #expect(try !states.isEmpty && states == Self.states(written))
    // Gateways have settings whose members Consul writes in any order.
    if name != "full" {
      let type = SnapshotRecord.federationState
      #expect(try records(recorded, type) == records(written, type))
    }
  }

  private static func states(_ stream: [UInt8]) throws -> [FederationStateRequest] {
    try records(stream, SnapshotRecord.federationState).map { try FederationStateRequest(messagePack: $0) }
  }
}
