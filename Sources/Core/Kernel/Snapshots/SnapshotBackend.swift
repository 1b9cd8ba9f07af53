import NIOCore
import Synchronization

/// A snapshot archive that is produced on demand: the sender requests the next piece after sending the previous one, so a slow
/// client buffers only one.
package protocol SnapshotArchiveStream: AnyObject, Sendable {
  /// Returns the next bytes of the archive; nil at its end. `completion` runs on `loop`. Must not be called before the previous
  /// call has completed.
  func next(
    on loop: any EventLoop, _ completion: @escaping @Sendable (Result<[UInt8]?, ServerError>) -> Void)
}

/// Saves and restores the whole state.
package protocol SnapshotBackend: Sendable {
  /// Takes a snapshot of the current state; with stale consistency, of that of any server.
  func saveSnapshot(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<any SnapshotArchiveStream>, ServerError>) -> Void)

  /// Replaces the state of the whole cluster by that of an archive. An invalid archive changes nothing.
  ///
  /// - Parameter archive: positioned at its start.
  func restoreSnapshot(
    _ archive: SpoolFile, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void)
}
