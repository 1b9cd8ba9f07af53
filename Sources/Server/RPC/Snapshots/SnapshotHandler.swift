import Basics
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulServer
import ProconsulSnapshotArchive

/// A connection that saves or restores the whole state (first byte 5). The caller sends the request and, to restore, the
/// archive, and then half-closes. The server sends the response and, for a save, the archive, and closes.
final class SnapshotHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  /// Limit of a request without its archive, in bytes.
  private static let requestBytesMax = 64 << 10
  /// Limit of an archive in bytes.
  private static let archiveBytesMax = 64 << 30

  private enum State {
    case request(MessagePackScanner)
    /// Resolving the token of the request.
    case asking
    case archive(SnapshotRequest, SpoolFile)
    case answering
  }

  private let backend: ClusterBackend
  private let channel: any Channel
  private var state = State.request(MessagePackScanner(bytesMax: requestBytesMax))
  private var received = ByteBuffer()
  private var archiveBytes = 0
  /// Whether a part of the archive is being written to disk.
  private var isSpooling = false
  /// Whether the caller has sent everything.
  private var isComplete = false
  private var isAnswered = false

  init(_ backend: ClusterBackend, on channel: any Channel) {
    self.backend = backend
    self.channel = channel
  }

  /// The caller half-closes before it receives the response.
  func handlerAdded(context: ChannelHandlerContext) {
    try? channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: true)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    received.writeImmutableBuffer(unwrapInboundIn(data))
    switch state {
    case .request(let scanner):
      do {
        try takeRequest(scanner)
      } catch {
        channel.close(promise: nil)
      }
    case .asking: break
    case .archive(_, let file): spool(to: file)
    case .answering: received.clear()
    }
  }

  private func takeRequest(_ scanner: MessagePackScanner) throws {
    var scanner = scanner
    let length = try received.withUnsafeReadableBytes { try scanner.scan($0) }
    guard let length, let body = received.readSlice(length: length) else {
      state = .request(scanner)
      return
    }
    let request = try SnapshotRequest(decoding: body)
    guard let server = backend.server else { return admit(request) }
    state = .asking
    channel.setOption(.autoRead, value: false).whenFailure { _ in }
    let resolved = channel.eventLoop.confined { [self] in
      channel.setOption(.autoRead, value: true).whenFailure { _ in }
      admit(request)
    }
    server.whenResolved(request.token, on: channel.eventLoop, resolved)
  }

  private func admit(_ request: SnapshotRequest) {
    do throws(ServerError) {
      // The state contains all tokens.
      try backend.server?.require(.aclWrite, token: request.token)
    } catch {
      return fail(error)
    }
    switch request.op {
    case SnapshotRequest.save: save(request)
    case SnapshotRequest.restore: expectArchive(request)
    default: fail("unrecognized snapshot op \(request.op)")
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case ChannelEvent.inputClosed = event {
      switch state {
      case .request: channel.close(promise: nil)
      case .archive(let request, let file):
        isComplete = true
        if !isSpooling { restore(request, file) }
      case .asking: isComplete = true
      case .answering:
        isComplete = true
        if isAnswered { channel.close(promise: nil) }
      }
    }
    context.fireUserInboundEventTriggered(event)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  // MARK: Responses

  private func save(_ request: SnapshotRequest) {
    state = .answering
    var options = QueryOptions(in: .default)
    options.datacenter = request.datacenter
    options.token = request.token
    options.consistency = request.allowStale ? .stale : .leaseBased
    let loop = channel.eventLoop
    backend.saveSnapshot(
      options, on: loop,
      channel.eventLoop.confined { [self] result in
        switch result {
        case .failure(let error): fail(error)
        case .success(let answer):
          var response = SnapshotResponse()
          response.meta = RPCQueryMeta(answer)
          channel.writeAndFlush(ByteBuffer.messagePack(response)).assumeIsolated().whenComplete { _ in
            self.send(answer.value)
          }
        }
      })
  }

  /// Sends the next piece after the previous one.
  private func send(_ archive: any SnapshotArchiveStream) {
    guard channel.isActive else { return }
    archive.next(
      on: channel.eventLoop,
      channel.eventLoop.confined { [self] result in
        // A truncated archive is detected by its reader.
        guard case .success(let piece?) = result else { return channel.close(promise: nil) }
        channel.writeAndFlush(ByteBuffer(bytes: piece)).assumeIsolated().whenComplete { _ in self.send(archive) }
      })
  }

  // MARK: The archive of a restore

  private func expectArchive(_ request: SnapshotRequest) {
    do throws(SpoolFile.Failure) {
      let file = try SpoolFile(in: backend.server?.settings.temporaryDirectory ?? "/tmp")
      state = .archive(request, file)
      spool(to: file)
      if isComplete, !isSpooling { restore(request, file) }
    } catch {
      fail(error.description)
    }
  }

  /// Writes received bytes to disk, off the event loop. The connection pauses meanwhile.
  private func spool(to file: SpoolFile) {
    guard !isSpooling, received.readableBytes > 0 else { return }
    archiveBytes += received.readableBytes
    if archiveBytes > Self.archiveBytesMax { return fail("the archive is larger than \(Self.archiveBytesMax) bytes") }
    let piece = received
    received = ByteBuffer()
    isSpooling = true
    channel.setOption(.autoRead, value: false).whenFailure { _ in }
    let written = channel.eventLoop.hopping(spooled)
    ArchiveWork.run {
      let result = Result { () throws(SpoolFile.Failure) in
        try piece.withUnsafeReadableBytes { (bytes) throws(SpoolFile.Failure) in try file.write(bytes) }
      }
      written(result)
    }
  }

  private func spooled(_ result: Result<Void, SpoolFile.Failure>) {
    isSpooling = false
    guard case .archive(let request, let file) = state else { return }
    if case .failure(let error) = result { return fail(error.description) }
    if received.readableBytes > 0 { return spool(to: file) }
    if isComplete { return restore(request, file) }
    channel.setOption(.autoRead, value: true).whenFailure { _ in }
  }

  private func restore(_ request: SnapshotRequest, _ archive: SpoolFile) {
    state = .answering
    do throws(SpoolFile.Failure) { try archive.rewind() } catch { return fail(error.description) }
    backend.restoreSnapshot(
      archive, datacenter: request.datacenter, token: request.token, on: channel.eventLoop,
      channel.eventLoop.confined { [self] result in
        switch result {
        case .failure(let error): fail(error)
        case .success: finish(SnapshotResponse())
        }
      })
  }

  private func fail(_ error: ServerError) { fail(error.description, code: CodedError(error).code) }

  private func fail(_ text: String, code: String = "") {
    state = .answering
    var response = SnapshotResponse()
    response.error = text
    response.errorCode = code
    finish(response)
  }

  private func finish(_ response: SnapshotResponse) {
    isAnswered = true
    channel.writeAndFlush(ByteBuffer.messagePack(response)).assumeIsolated().whenComplete { [self] _ in
      channel.closeLingering(isInputOver: isComplete)
    }
  }
}
