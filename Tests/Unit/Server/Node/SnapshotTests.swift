import Foundation
import ProconsulSnapshotArchive
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// The records of an archive, by type and in the order of their bytes.
private func records(_ archive: [UInt8]) throws -> [[UInt8]] {
  var found: [[UInt8]] = []
  var reader = SnapshotRecordReader()
  let note = { (element: SnapshotRecordReader.Element) in
    if let type = element.type { found.append([type] + element.value) }
  }
  let archiveReader = try SnapshotArchiveReader { try reader.consume($0, note) }
  try archive.withUnsafeBytes { try archiveReader.consume($0) }
  _ = try archiveReader.finish()
  try reader.finish(note)
  return found.sorted { $0.lexicographicallyPrecedes($1) }
}

@Suite(.exclusive) struct ServerSnapshotTests {
  @Test func aRestoreBringsTheStateBackAndTheServerGoesOn() async throws {
    let server = try await LoneServer()
    defer { server.node.shutdown() }
    try await server.put("a", "before")
    let archive = try await server.archive()
    try await server.put("a", "after")
    try await server.put("b", "new")
    let index = server.node.store.current.appliedIndex
    try await server.restore(archive)
    #expect(server.value("a") == "before" && server.value("b") == nil)
    try await server.put("b", "again")
    #expect(server.value("b") == "again")
    #expect(server.node.store.current.appliedIndex > index)
  }

  @Test func anArchiveThatIsDamagedChangesNothing() async throws {
    let server = try await LoneServer()
    defer { server.node.shutdown() }
    try await server.put("a", "kept")
    var archive = try await server.archive()
    await #expect(throws: ServerError.rejected("failed to decompress snapshot: EOF")) { try await server.restore([]) }
    archive[archive.count / 2] ^= 0x55
    await #expect(throws: ServerError.self) { try await server.restore(archive) }
    await #expect(throws: ServerError.self) { try await server.restore(Array(archive.prefix(100))) }
    #expect(server.value("a") == "kept")
    try await server.put("a", "changed")
    #expect(server.value("a") == "changed")
  }

  @Test(
    .needsRecordings,
    arguments: ["basic", "full", "cluster"])
  func whatThisReleaseDoesNotKnowIsKept(name: String) async throws {
    let server = try await LoneServer()
    defer { server.node.shutdown() }
    let archive = Array(try Data(contentsOf: Recordings.folder.appending(path: "snapshot/\(name).snap")))
    try await server.restore(archive)
    // Types that only the restored state has, not this server's own duties.
    let variable: Set<UInt8> = [15, 17, 19, 22, 23, 25, 27, 30]
    let foreign: (([UInt8]) -> Bool) = { record in !variable.union([0, 16]).contains(record.first ?? 0) }
    let (saved, original) = (try records(try await server.archive()), try records(archive))
    #expect(saved.filter(foreign) == original.filter(foreign))
    // Access control has two ways of writing some times and empty lists that mean the same; the options of the certificate
    // authority and of proxies are written in any order, in states of datacenters, too.
    for type in variable {
      #expect(saved.count { $0.first == type } == original.count { $0.first == type }, "records of type \(type)")
    }
  }
}
