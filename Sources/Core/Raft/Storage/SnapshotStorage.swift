/// Storage for snapshots of the state machine.
package protocol SnapshotStorage: AnyObject, Sendable {
  /// The newest intact snapshot, and the errors of newer ones, which are condemned.
  func newestUsable() throws(StorageError) -> (snapshot: SnapshotMetadata?, skipped: [StorageError])
  /// Begins a snapshot. It is invisible until `publish`.
  func create(_ position: SnapshotPosition) throws(StorageError) -> any SnapshotSink
  func open(_ snapshot: SnapshotMetadata) throws(StorageError) -> any SnapshotReader
  /// Removes all snapshots. Durable on return.
  func removeAll() throws(StorageError)
  /// The names of the snapshots, newest first.
  func names() throws(StorageError) -> [String]
  /// Reads metadata and content from the disk, whatever the system has in memory.
  func openUncached(_ name: String) throws(StorageError) -> any SnapshotReader
  /// Has a damaged snapshot removed when the next one is published.
  func condemn(_ name: String)
  var hasCondemned: Bool { get }
}

/// The log position of a snapshot.
package struct SnapshotPosition: Sendable, Equatable {
  /// The last entry included in the snapshot.
  package var index: LogIndex
  package var term: Term
  /// The configuration in force at `index`, and where it was appended.
  package var configuration: RaftConfiguration
  package var configurationIndex: LogIndex
}

package struct SnapshotMetadata: Sendable, Equatable {
  package var position: SnapshotPosition
  /// Bytes of content.
  package var size: UInt64
  /// CRC-32C of the content.
  package var checksum: UInt32
  /// Name in its storage.
  package var name: String

  package var index: LogIndex { position.index }
  package var term: Term { position.term }
}

/// Receives the content of a new snapshot.
package protocol SnapshotSink: AnyObject, Sendable {
  func write(_ bytes: UnsafeRawBufferPointer) throws(StorageError)
  /// Completes the content and makes it durable, but not yet visible.
  func seal() throws(StorageError) -> SnapshotMetadata
  /// Reads the sealed content.
  func reader() throws(StorageError) -> any SnapshotReader
  /// Makes the sealed snapshot the newest. Durable on return; may be retried if it throws.
  func publish() throws(StorageError)
  /// Discards the snapshot.
  func abort()
}

extension SnapshotSink {
  package func write(_ bytes: [UInt8]) throws(StorageError) {
    let result = bytes.withUnsafeBytes { buffer in
      Result { () throws(StorageError) in try write(buffer) }
    }
    try result.get()
  }
}

/// A stream of snapshot content.
package protocol SnapshotContent: AnyObject, Sendable {
  /// Fills `buffer` as far as possible.
  /// - Returns: number of bytes; 0 at the end. May block.
  func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int
}

/// Content of a stored snapshot. Throws if the content is damaged.
package protocol SnapshotReader: SnapshotContent {
  var metadata: SnapshotMetadata { get }
}

extension SnapshotContent {
  /// Reads to the end, where a stored snapshot throws if it is damaged.
  func verify() throws {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 128 << 10, alignment: 16)
    defer { buffer.deallocate() }
    while try read(into: buffer) > 0 {}
  }

  /// Copies exactly `size` bytes into `sink`.
  func copy(to sink: any SnapshotSink, size: Int64) throws {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 << 10, alignment: 16)
    defer { buffer.deallocate() }
    var remaining = size
    while remaining > 0 {
      let wanted = Int(min(remaining, Int64(buffer.count)))
      let count = try read(into: UnsafeMutableRawBufferPointer(rebasing: buffer[0..<wanted]))
      guard count > 0, count <= wanted else { throw TruncatedSnapshot(missing: remaining) }
      try sink.write(UnsafeRawBufferPointer(rebasing: buffer[0..<count]))
      remaining -= Int64(count)
    }
  }
}

/// The stream ended before the announced size.
package struct TruncatedSnapshot: Error, Sendable, CustomStringConvertible {
  package var missing: Int64
  package var description: String { "the snapshot is truncated: \(missing) bytes are missing" }
}
