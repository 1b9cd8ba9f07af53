import Dispatch
import NIOCore
import ProconsulHTTPServer
import ProconsulKernel

/// Spools a request body to disk, off the event loop. Small bodies stay in memory.
///
/// Confined to its connection's event loop, except for the file, which `queue` writes.
final class BodySpool: BodySink {
  /// The largest body that stays in memory, in bytes.
  static let memoryLimit = 64 << 10
  /// Reading from the client pauses while more than this many bytes wait for the disk.
  static let waitingLimit = 4 << 20

  private let folder: String
  private let loop: any EventLoop
  private let queue = DispatchQueue(label: "request-body", qos: .utility)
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

  var isCongested: Bool { waiting > Self.waitingLimit }
  var isSettled: Bool { waiting == 0 }

  func write(_ bytes: ByteBuffer) {
    var bytes = bytes
    size += bytes.readableBytes
    guard var all = small else { return store(bytes) }
    all.writeBuffer(&bytes)
    if size <= Self.memoryLimit {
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
    queue.async { [slot, folder, loop] in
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
private final class SpoolSlot: @unchecked Sendable {
  // Sendable: written on one serial queue, and read on the loop after that queue has reported its last work there.
  private(set) var file: SpoolFile?
  private var hasFailed = false

  /// Returns the error message, if any.
  func write(_ bytes: ByteBuffer, in folder: String) -> String? {
    if hasFailed { return nil }
    do throws(SpoolFile.Failure) {
      let file: SpoolFile
      if let found = self.file { file = found } else { file = try SpoolFile(in: folder) }
      self.file = file
      let result = bytes.withUnsafeReadableBytes { bytes -> Result<Void, SpoolFile.Failure> in
        do throws(SpoolFile.Failure) { return .success(try file.write(bytes)) } catch { return .failure(error) }
      }
      try result.get()
      return nil
    } catch {
      hasFailed = true
      return error.description
    }
  }
}
