import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulServer
import ProconsulSnapshotArchive

/// Saves or restores the state through another server, with one connection per call.
///
/// The archive of a save is read from the connection on demand, and ends with it; see `CheckedArchiveStream`.
final class SnapshotCall: ChannelInboundHandler, SnapshotArchiveStream, Sendable {
  typealias InboundIn = ByteBuffer
  typealias Completion = @Sendable (Result<(RPCQueryMeta, SnapshotCall), RPCError>) -> Void
  typealias Piece = @Sendable (Result<[UInt8]?, ServerError>) -> Void

  /// Limit of buffered bytes; beyond it the connection is not read.
  private static let queuedBytesMax = 1 << 20

  /// The state that only the event loop may access.
  private final class Confined {
    var channel: (any Channel)?
    var completion: Completion?
    var scanner = MessagePackScanner(bytesMax: 64 << 10)
    var received = ByteBuffer()
    var isEnded = false
    var reader: (loop: any EventLoop, completion: Piece)?

    init(completion: Completion?) {
      self.completion = completion
    }
  }

  private let loop: any EventLoop
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  private init(on loop: any EventLoop, _ completion: @escaping Completion) {
    self.loop = loop
    box = .makeBoxSendingValue(Confined(completion: completion), eventLoop: loop)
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
          call.complete(.failure(.connecting(ConnectionFailure(error))))
        case .success(let channel): call.send(argument, archive, on: channel)
        }
      }
  }

  private func send(_ argument: RPCArgument, _ archive: SpoolFile?, on channel: any Channel) {
    self.confined.channel = channel
    do {
      try channel.pipeline.syncOperations.addHandler(self)
      // A server of Consul that forwards a save reads to the end of the input, but one that carries it out does not.
      guard let archive else { return try channel.sendAndCloseOutput(argument.body) }
      channel.writeAndFlush(argument.body, promise: nil)
      sendNext(of: archive, on: channel)
    } catch {
      channel.close(promise: nil)
      complete(.failure(.connecting(ConnectionFailure(error))))
    }
  }

  /// Reads the next piece, off the event loop, after the previous one has been sent.
  private func sendNext(of archive: SpoolFile, on channel: any Channel) {
    ArchiveWork.run { [self] in
      var piece = [UInt8](repeating: 0, count: Self.queuedBytesMax)
      let count = try? piece.withUnsafeMutableBytes { try archive.read(into: $0) }
      guard let count else {
        return loop.execute { self.complete(.failure(.broken(.init(.other, "the archive cannot be read")))) }
      }
      let bytes = ByteBuffer(bytes: piece[..<count])
      loop.execute {
        guard count > 0 else { return channel.close(mode: .output, promise: nil) }
        channel.writeAndFlush(bytes).whenComplete { _ in self.sendNext(of: archive, on: channel) }
      }
    }
  }

  private func complete(_ result: Result<(RPCQueryMeta, SnapshotCall), RPCError>) {
    let completion = confined.completion
    self.confined.completion = nil
    if case .failure = result { confined.channel?.close(promise: nil) }
    completion?(result)
  }

  // MARK: Channel

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    confined.received.writeImmutableBuffer(unwrapInboundIn(data))
    if confined.completion != nil { takeResponse() }
    if confined.completion == nil { deliver() }
  }

  private func takeResponse() {
    do {
      let length = try confined.received.withUnsafeReadableBytes { try confined.scanner.scan($0) }
      guard let length, let body = confined.received.readSlice(length: length) else { return }
      let response = try SnapshotResponse(decoding: body)
      let isSuccess = response.error.isEmpty
      complete(
        isSuccess
          ? .success((response.meta, self))
          : .failure(
            .remote(RemoteError(response.error, coded: CodedError(code: response.errorCode, message: response.error)))))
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
    confined.isEnded = true
    if confined.completion != nil { complete(.failure(.broken(.closed))) }
    confined.channel?.close(promise: nil)
    deliver()
  }

  // MARK: The archive

  func next(on loop: any EventLoop, _ completion: @escaping Piece) {
    self.loop.execute {
      self.confined.reader = (loop, completion)
      self.deliver()
    }
  }

  private func deliver() {
    if confined.received.readableBytes > Self.queuedBytesMax, confined.reader == nil {
      confined.channel?.setOption(.autoRead, value: false).whenFailure { _ in }
    }
    guard let reader = confined.reader, confined.received.readableBytes > 0 || confined.isEnded else { return }
    self.confined.reader = nil
    let piece: [UInt8]? = confined.received.readableBytes > 0 ? Array(confined.received.readableBytesView) : nil
    confined.received.clear()
    if !confined.isEnded { confined.channel?.setOption(.autoRead, value: true).whenFailure { _ in } }
    reader.loop.execute { reader.completion(.success(piece)) }
  }
}
