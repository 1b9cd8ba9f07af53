import Foundation
import ProconsulSystem
import SystemPackage
import Testing

@Suite final class FileSystemTests {
  private let folder = NSTemporaryDirectory() + UUID().uuidString

  init() throws { try FileSystem.makeDirectory(folder, permissions: 0o700) }
  deinit { try? FileManager.default.removeItem(atPath: folder) }

  @Test(arguments: [("/a/b", "/a"), ("/a", "/"), ("/", "/"), ("a/b", "a"), ("a", ".")])
  func theParentOfAPath(path: String, parent: String) { #expect(FileSystem.parent(of: path) == parent) }

  @Test func aReplacedFileHasTheNewContentAndPermissions() throws {
    try OpenFile(folder + "/file", .writeNew, permissions: 0o644).write([1, 2, 3])
    try FileSystem.replace(folder + "/file", by: [4], through: folder + "/new")
    #expect(FileManager.default.contents(atPath: folder + "/file") == Data([4]))
    #expect(try FileSystem.status(of: folder + "/file").permissions == 0o600)
    #expect(try FileSystem.names(in: folder) == ["file"])
  }

  @Test func aReplacementThatFailsLeavesNoTemporaryFile() throws {
    try FileSystem.makeDirectory(folder + "/taken", permissions: 0o700)
    #expect(throws: SystemError("rename", folder + "/new", code: .isDirectory)) {
      try FileSystem.replace(self.folder + "/taken", by: [4], through: self.folder + "/new")
    }
    #expect(try FileSystem.names(in: folder) == ["taken"])
  }

  @Test func aLockHasOneHolderAtATime() throws {
    let first = try OpenFile(folder + "/lock", [.readWrite, .create])
    let second = try OpenFile(folder + "/lock", .readWrite)
    #expect(try first.lock() && !second.lock())
    first.unlock()
    #expect(try second.lock())
  }

  @Test func aWriteToAFullDiskSaysSo() throws {
    var written = 0
    let error = #expect(throws: SystemError.self) {
      try OpenFile("/dev/full", .readWrite).write([1], written: &written)
    }
    #expect(written == 0 && error?.description == "write /dev/full: no space left on device")
  }
}
