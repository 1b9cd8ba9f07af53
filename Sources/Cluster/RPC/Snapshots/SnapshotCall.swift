import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulServer
import ProconsulSnapshotArchive

/// Saves or restores the state through another server, with one connection per call.
///
/// The archive of a save is read from the connection on demand.
final class SnapshotCall: ChannelInboundHandler, SnapshotArchiveStream, @unchecked Sendable {
  // Sendable: mutable state is used on `loop` only.
  typealias InboundIn = ByteBuffer
  typealias Completion = @Sendable (Result<(RPCQueryMeta, SnapshotCall), RPCError>) -> Void
  typealias Piece = @Sendable (Result<[UInt8]?, ServerError>) -> Void

  /// Limit of buffered bytes; beyond it the connection is not read.
  private static let queuedBytesMax = 1 << 20

  private let loop: any EventLoop
  private var channel: (any Channel)?
  private var completion: Completion?
  private var scanner = MessagePackScanner(bytesMax: 64 << 10)
  private var received = ByteBuffer()
  private var isEnded = false
  private var reader: (loop: any EventLoop, completion: Piece)?

  private init(on loop: any EventLoop, _ completion: @escaping Completion) {
    self.loop = loop
    self.completion = completion
  }

  /// - Parameters:
  ///   - argument: a `SnapshotRequest`.
  ///   - completion: receives the metadata of the response and the source of its archive; runs on `loop`.
  static func start(
    _ argument: RPCArgument, archive: SpoolFile?, to address: String, _ settings: RPCClient.Settings,
    on loop: any EventLoop, _ completion: @escaping Completion
  ) {
    let call = SnapshotCall(on: loop, completion)
    settings.dialer.open(.snapshot, to: address, on: loop)
      .whenComplete { result in
        switch result {
        case .failure(let error):
          call.complete(.failure(.connecting(RPCConnection.failure(error, dialling: address))))
        case .success(let channel): call.send(argument, archive, on: channel)
        }
      }
  }

  private func send(_ argument: RPCArgument, _ archive: SpoolFile?, on channel: any Channel) {
    self.channel = channel
    do {
      try channel.pipeline.syncOperations.addHandler(self)
    } catch {
      channel.close(promise: nil)
      return complete(.failure(.connecting("\(error)")))
    }
    channel.writeAndFlush(argument.body, promise: nil)
    if let archive { sendNext(of: archive, on: channel) } else { finishSending(on: channel) }
  }

  /// The server reads to the end before it responds.
  private func finishSending(on channel: any Channel) { channel.close(mode: .output, promise: nil) }

  /// Reads the next piece, off the event loop, after the previous one has been sent.
  private func sendNext(of archive: SpoolFile, on channel: any Channel) {
    ArchiveWork.queue.async { [self] in
      var piece = [UInt8](repeating: 0, count: Self.queuedBytesMax)
      let count = try? piece.withUnsafeMutableBytes { try archive.read(into: $0) }
      guard let count else { return loop.execute { self.complete(.failure(.broken("the archive cannot be read"))) } }
      let bytes = ByteBuffer(bytes: piece[..<count])
      loop.execute {
        guard count > 0 else { return self.finishSending(on: channel) }
        channel.writeAndFlush(bytes).whenComplete { _ in self.sendNext(of: archive, on: channel) }
      }
    }
  }

  private func complete(_ result: Result<(RPCQueryMeta, SnapshotCall), RPCError>) {
    let completion = completion
    self.completion = nil
    if case .failure = result { channel?.close(promise: nil) }
    completion?(result)
  }

  // MARK: Channel

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    received.writeImmutableBuffer(unwrapInboundIn(data))
    if completion != nil { takeResponse() }
    if completion == nil { deliver() }
  }

  private func takeResponse() {
    do {
      let length = try received.withUnsafeReadableBytes { try scanner.scan($0) }
      guard let length, let body = received.readSlice(length: length) else { return }
      let response = try SnapshotResponse(decoding: body)
      let isSuccess = response.error.isEmpty
      complete(isSuccess ? .success((response.meta, self)) : .failure(.remote(response.error)))
    } catch {
      complete(.failure(.malformed("\(error)")))
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case ChannelEvent.inputClosed = event { ended() }
    context.fireUserInboundEventTriggered(event)
  }

  func channelInactive(context: ChannelHandlerContext) { ended() }
  func errorCaught(context: ChannelHandlerContext, error: any Error) { ended() }

  private func ended() {
    isEnded = true
    if completion != nil { complete(.failure(.broken("EOF"))) }
    channel?.close(promise: nil)
    deliver()
  }

  // MARK: The archive

  func next(on loop: any EventLoop, _ completion: @escaping Piece) {
    self.loop.execute {
      self.reader = (loop, completion)
      self.deliver()
    }
  }

  private func deliver() {
    if received.readableBytes > Self.queuedBytesMax, reader == nil {
      channel?.setOption(.autoRead, value: false).whenFailure { _ in }
    }
    guard let reader, received.readableBytes > 0 || isEnded else { return }
    self.reader = nil
    let piece: [UInt8]? = received.readableBytes > 0 ? Array(received.readableBytesView) : nil
    received.clear()
    if !isEnded { channel?.setOption(.autoRead, value: true).whenFailure { _ in } }
    reader.loop.execute { reader.completion(.success(piece)) }
  }
}
