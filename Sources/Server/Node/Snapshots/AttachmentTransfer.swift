import ProconsulKernel
package import ProconsulRaft
package import ProconsulSubjectAPI
import Synchronization

/// Sends the `SnapshotAttachment` ahead of a snapshot, so that the attachment survives even if every server is
/// replaced.
package struct AttachmentTransfer: Sendable {
  private let file: AttachmentFile?
  private let members: MemberTable

  /// - Parameter file: nil for a server without a data directory, which sends none and discards what it receives.
  package init(_ file: AttachmentFile?, members: MemberTable) {
    self.file = file
    self.members = members
  }

  package func toSend(
    _ request: InstallSnapshotRequest, _ content: any SnapshotContent, to id: ServerID, at address: ServerAddress
  ) -> (request: InstallSnapshotRequest, content: any SnapshotContent) {
    guard receiver(id, at: address)?.software.isOursAndRecent == true,
      let attachment = file?.open(), let size = try? Int64(clamping: attachment.size())
    else { return (request, content) }
    var request = request
    request.attachmentSize = size
    request.size += size
    return (request, AttachedContent(attachment, before: content))
  }

  /// A server that has lost its data returns with a new ID, and receives the snapshot that is addressed to its old ID.
  private func receiver(_ id: ServerID, at address: ServerAddress) -> ServerMember? {
    let named = members.server(id: id)
    if named?.status == .alive { return named }
    return members.servers.first { $0.rpcAddress == address && $0.status == .alive } ?? named
  }

  /// The attachment replaces this server's file when the snapshot is first read.
  package func toStore(
    _ request: RaftRequest, _ content: (any SnapshotContent)?
  ) -> (request: RaftRequest, content: (any SnapshotContent)?) {
    guard case .installSnapshot(var install) = request, let content else { return (request, content) }
    let size = install.attachmentSize
    install.size -= size
    install.attachmentSize = 0
    let index = install.lastLogIndex
    return (
      .installSnapshot(install), DetachedContent(content) { try store(size, from: content, snapshotIndex: index) }
    )
  }

  private func store(_ size: Int64, from content: any SnapshotContent, snapshotIndex: UInt64) throws {
    var rest = size
    func next() throws -> [UInt8] {
      var piece = [UInt8](repeating: 0, count: Int(min(rest, 64 << 10)))
      let count = try piece.withUnsafeMutableBytes { try content.read(into: $0) }
      guard count > 0 else {
        throw StateMachineError("the snapshot's attachment is cut off: \(rest) bytes are missing")
      }
      rest -= Int64(count)
      return Array(piece[..<count])
    }
    // Without an attachment the file goes, too: the snapshot may have another past.
    if size == 0 {
      file?.remove()
    } else {
      file?.replace(forSnapshotAt: snapshotIndex) { append in while rest > 0 { try append(next()) } }
    }
    // What could not be stored still stands before the snapshot.
    while rest > 0 { _ = try next() }
  }
}

private final class AttachedContent: SnapshotContent {
  private let file: any DiskFile
  private let snapshot: any SnapshotContent
  private let offset = Mutex<UInt64>(0)

  init(_ file: any DiskFile, before snapshot: any SnapshotContent) {
    self.file = file
    self.snapshot = snapshot
  }

  deinit { file.close() }

  func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
    let count = try file.read(into: buffer, at: offset.withLock { $0 })
    offset.withLock { $0 += UInt64(count) }
    return count > 0 ? count : try snapshot.read(into: buffer)
  }
}

private final class DetachedContent: SnapshotContent {
  private let content: any SnapshotContent
  private let takeAttachment: Mutex<(@Sendable () throws -> Void)?>

  init(_ content: any SnapshotContent, takeAttachment: @escaping @Sendable () throws -> Void) {
    self.content = content
    self.takeAttachment = Mutex(takeAttachment)
  }

  func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
    try takeAttachment.withLock { $0.take() }?()
    return try content.read(into: buffer)
  }
}
