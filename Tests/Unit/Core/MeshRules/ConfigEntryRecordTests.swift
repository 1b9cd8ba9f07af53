import Model
import ProconsulTestSupport
import Testing

@testable import ProconsulMeshRules

@Suite struct ConfigEntryRecordTests {
  @Test(arguments: ConfigEntryKind.allCases)
  func entriesOfEveryKindRoundTripAsMessagePack(_ kind: ConfigEntryKind) throws {
    var record = kind.type.init()
    if kind != .mesh { record.common.name = "web" }
    record.common.meta["owner"] = "team"
    record.common.modifyIndex = 7
    let entry = ConfigEntry(record).hashed()
    var writer = MessagePackWriter()
    writer.string(kind.rawValue)
    entry.encodeFields(&writer)
    let decoded = try writer.bytes.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      return try ConfigEntry.read(&reader)
    }
    #expect(decoded == entry)
    #expect(decoded?.record.json.contains(#""Kind":"\#(kind.rawValue)""#) == true)
  }

  @Test(arguments: ConfigEntryKind.allCases)
  func everyKindHasItsOwnRecordAndRules(_ kind: ConfigEntryKind) {
    #expect(kind.type.kind == kind)
    #expect(kind.type is any EntryRules.Type)
  }

  @Test func onlyEntriesWithoutSecretsOrServiceNamesAreReadableWithoutPermission() {
    #expect(ConfigEntryKind.allCases.filter { $0.traits.read == .unrestricted } == [.proxyDefaults, .mesh])
  }

  @Test func theOwnerOfAServiceMayWriteOnlyItsDefaultsAndItsChain() {
    #expect(
      ConfigEntryKind.allCases.filter { $0.traits.write == .service }
        == [.serviceDefaults, .serviceRouter, .serviceSplitter, .serviceResolver])
  }

  @Test func aResolverReferencesItsLocalTargetsOnce() throws {
    let body = #"""
      {"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Targets": [{"Service": "b"}, {"Service": "a"},
      {"Service": "b", "Datacenter": "dc2"}, {"Service": "web"}, {"Service": "c", "Peer": "east"}, {}]}}}
      """#
    #expect(try ConfigEntry(body: json(body)).referencedServices == ["a", "b"])
  }

  @Test func theHashCoversOnlyTheContent() {
    var defaults = ServiceDefaults(name: "web")
    let before = ConfigEntry(defaults).hashed()
    defaults.common.modifyIndex = 9
    #expect(ConfigEntry(defaults).hashed().record.common.hash == before.record.common.hash)
    defaults.protocol = "http"
    #expect(ConfigEntry(defaults).hashed().record.common.hash != before.record.common.hash)
  }
}
