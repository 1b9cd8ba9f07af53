import Model
import Testing

@testable import ProconsulLocalAgent
@testable import ProconsulTestSupport

/// Persisted registrations that exceed the servers' limits.
@Suite struct DeepRegistrationTests {
  /// A file of an agent without a nesting limit.
  private static func file(_ id: String, lists: Int) -> [UInt8] {
    let value = String(repeating: "[", count: lists) + String(repeating: "]", count: lists)
    return Array(
      #"{"Token":"","Service":{"ID":"\#(id)","Service":"web","Proxy":{"Config":{"a":\#(value)}}},"Source":"remote"}"#
        .utf8)
  }

  @Test func invalidFilesAreMovedAsideAndLogged() throws {
    let folder = try TemporaryDirectory()
    let log = LogLines()
    let store = RegistrationStore(directory: folder.path, logger: log.logger)
    try AtomicFile.makeDirectory(folder.path + "/services")
    let deep = [125, 300, 508, 512, 100_000]
    for lists in deep {
      try AtomicFile.write(Self.file("deep\(lists)", lists: lists), to: store.path(.services, id: "deep\(lists)"))
    }
    try AtomicFile.write(Self.file("whole", lists: Nesting.written), to: store.path(.services, id: "whole"))
    #expect(try store.loadServices().map(\.service.id) == ["whole"])
    #expect(log.lines.count == deep.count)
    for lists in deep {
      let path = store.path(.services, id: "deep\(lists)")
      #expect(
        log.lines.contains(
          "warning stored registration is invalid, moving it aside aside=\(path).corrupt "
            + "consequence=a service is missing until it is registered again file=\(path) "
            + "reason=exceeded max depth (96)"))
    }
    // The next start only finds valid files.
    #expect(try store.loadServices().map(\.service.id) == ["whole"])
    #expect(log.lines.count == deep.count)
  }

  @Test func aServiceWithTooManyPartsIsNotRegistered() {
    var definition = ServiceDefinition()
    definition.name = "web"
    definition.tags = Array(repeating: "t", count: PartLimits.count + 1)
    #expect(throws: LocalAgentError.serviceInvalid("service \"web\" has too many tags (4097 > 4096)")) {
      try ServiceRegistration(definition, node: "n")
    }
    definition.tags = []
    var check = CheckType()
    check.ttl = .seconds(10)
    definition.checks = Array(repeating: check, count: PartLimits.count + 1)
    #expect(throws: LocalAgentError.serviceInvalid("service \"web\" has too many checks (4097 > 4096)")) {
      try ServiceRegistration(definition, node: "n")
    }
  }
}
