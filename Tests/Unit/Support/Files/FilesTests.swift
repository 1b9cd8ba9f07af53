import Foundation
import ProconsulFiles
import ProconsulSystem
import Testing

@Suite final class FilesTests {
  private let path = NSTemporaryDirectory() + UUID().uuidString
  /// Longer than one piece.
  private let content = (0..<300_000).map { UInt8(truncatingIfNeeded: $0 / 7) }

  deinit { unlink(path) }

  @Test func aFileMayBeAsLongAsTheLimitButNoLonger() throws {
    try Data(content).write(to: URL(filePath: path))
    #expect(try Files.read(path, limit: content.count) == content)
    let failure = #expect(throws: SystemError.self) { try Files.read(self.path, limit: self.content.count - 1) }
    #expect(failure?.isTooLarge == true)
  }

  @Test func thePiecesAddUpToTheFile() throws {
    try Data(content).write(to: URL(filePath: path))
    var read: [UInt8] = []
    try Files.forEachPiece(of: path) { read += $0 }
    #expect(read == content)
  }

  @Test func aFailureNamesTheCallThePathAndTheReason() {
    let missing = #expect(throws: SystemError.self) { try Files.read(self.path, limit: 1) }
    #expect(missing?.isMissing == true && missing?.description == "open \(path): no such file or directory")
    let directory = #expect(throws: SystemError.self) { try Files.read("/", limit: 1) }
    #expect(directory?.description == "read /: is a directory")
  }

  @Test func aNamedPipeWithoutAWriterNeedNotHoldUpTheReader() throws {
    try #require(mkfifo(path, 0o600) == 0)
    #expect(try Files.read(path, limit: 1, waitsForPipes: false) == [])
  }
}
