import NIOCore
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulSystem
import Synchronization

/// Spools a request body to disk, off the event loop. Small bodies stay in memory.
///
/// Confined to its connection's event loop, except for the file, which `writer` writes.
final class BodySpool: BodySink {
  /// The largest body that stays in memory, in bytes.
  static let memoryMax = 64 << 10
  /// Reading from the client pauses while more than this many bytes wait for the disk.
  static let waitingMax = 4 << 20

  private let folder: String
  private let loop: any EventLoop
  private let writer = WorkerThread(name: "request-body")
  private let slot = SpoolSlot()
  private var small: ByteBuffer? = ByteBuffer()
  private var waiting = 0
  private(set) var size = 0
  private(set) var failure: String?
  var onProgress: (() -> Void)?

  init(in folder: String, on loop: any EventLoop) {
    self.folder = folder
    self.loop = loop
  }

  var isCongested: Bool { waiting > Self.waitingMax }
  var isSettled: Bool { waiting == 0 }

  func write(_ bytes: ByteBuffer) {
    var bytes = bytes
    size += bytes.readableBytes
    guard var all = small else { return store(bytes) }
    all.writeBuffer(&bytes)
    if size <= Self.memoryMax {
      small = all
    } else {
      small = nil
      store(all)
    }
  }

  private func store(_ bytes: ByteBuffer) {
    let count = bytes.readableBytes
    guard count > 0 else { return }
    waiting += count
    // Unwrapped only on the loop.
    let owner = NIOLoopBound(self, eventLoop: loop)
    writer.run { [slot, folder, loop] in
      let problem = slot.write(bytes, in: folder)
      loop.execute { owner.value.stored(count, problem) }
    }
  }

  private func stored(_ count: Int, _ problem: String?) {
    waiting -= count
    if failure == nil { failure = problem }
    onProgress?()
  }

  /// The complete body. Call it only after all writes have finished.
  func finish() -> SpoolFile { slot.file ?? SpoolFile(Array((small ?? ByteBuffer()).readableBytesView)) }
}

/// The spool file, created on the first write.
private final class SpoolSlot: Sendable {
  private let created = AtomicLazyReference<SpoolFile>()
  private let hasFailed = Atomic(false)

  var file: SpoolFile? { created.load() }

  /// Returns the error message, if any.
  func write(_ bytes: ByteBuffer, in folder: String) -> String? {
    if hasFailed.load(ordering: .relaxed) { return nil }
    do {
      let file = try file ?? created.storeIfNil(SpoolFile(in: folder))
      try bytes.withUnsafeReadableBytes { try file.write($0) }
      return nil
    } catch {
      hasFailed.store(true, ordering: .relaxed)
      return "\(error)"
    }
  }
}
