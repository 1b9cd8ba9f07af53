import Foundation
import Testing

@testable import ProconsulGossip

@Suite struct SnapshotFileTests {
  private let folder = NSTemporaryDirectory() + "snapshot-file-\(UUID())"
  private var path: String { folder + "/local.snapshot" }

  private func text() throws -> String { String(decoding: try SnapshotFile.read(path), as: UTF8.self) }

  @Test func failedWritesAreRetried() throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let file = SnapshotFile(path)
    #expect(throws: GossipError.self) { try file.append(Array("one\n".utf8)) }
    #expect(throws: GossipError.self) { try file.append(Array("two\n".utf8)) }
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    try file.append(Array("three\n".utf8))
    #expect(try text() == "one\ntwo\nthree\n")
  }

  @Test func failedReplacementsAreRetried() throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    let file = SnapshotFile(path)
    try file.append(Array("old\n".utf8))
    // A directory at the path of the new file.
    try FileManager.default.createDirectory(atPath: path + ".compact/x", withIntermediateDirectories: true)
    #expect(throws: GossipError.self) { try file.replace(Array("new\n".utf8)) }
    #expect(throws: GossipError.self) { try file.append(Array("newer\n".utf8)) }
    #expect(try text() == "old\n")
    try FileManager.default.removeItem(atPath: path + ".compact")
    try file.append(Array("newest\n".utf8))
    #expect(try text() == "new\nnewer\nnewest\n")
    try file.append(Array("last\n".utf8))
    #expect(try text() == "new\nnewer\nnewest\nlast\n")
  }
}
