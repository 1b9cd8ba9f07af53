import Model
import NIOCore
import NIOEmbedded
import NIOHPACK
import NIOHTTP2

@testable import ProconsulGRPC
@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulRaft
@testable import ProconsulSimulation
@testable import ProconsulStore

/// A view of the tenants' service, and the stream that updates it. The stream breaks now and then, and can continue at any
/// server.
final class SimulatedStream {
  enum Event {
    /// The server continues where the last stream ended.
    case resumed
    case changed(from: HealthView, isSnapshot: Bool)
    case ended(GRPCStatus.Code)
  }

  private(set) var view: HealthView
  private let token: String
  /// The server's end of an HTTP/2 stream.
  private var stream: (channel: EmbeddedChannel, server: DatacenterSimulation.Server, life: Int)?
  private var decoder = GRPCMessageDecoder(bytesMax: .max)

  init(token: String, notBefore index: UInt64 = 0) {
    self.token = token
    view = HealthView(notBefore: index)
  }

  /// Nil while no stream is open.
  var server: DatacenterSimulation.Server? { stream?.server }

  /// Reads what has arrived on the open stream. Without one, it subscribes at `server`.
  func turn(
    _ simulation: DatacenterSimulation, at server: @autoclosure () -> DatacenterSimulation.Server?,
    _ handle: (Event) -> Void
  ) {
    do {
      if stream != nil { return try read(simulation, handle) }
      if let server = server() { try subscribe(at: server) }
    } catch {
      simulation.report("a stream fails: \(error)")
    }
  }

  private func read(_ simulation: DatacenterSimulation, _ handle: (Event) -> Void) throws {
    guard let (channel, server, life) = stream else { return }
    guard server.isRunning, server.life == life else { return end(.unavailable, handle) }
    func happens(oneIn count: Int) -> Bool {
      !simulation.isLoadOver && Int.random(in: 0..<count, using: &simulation.random) == 0
    }
    channel.isWritable = !happens(oneIn: 6)
    channel.pipeline.fireChannelWritabilityChanged()
    while stream != nil, let frame = try channel.readOutbound(as: HTTP2Frame.FramePayload.self) {
      if happens(oneIn: 12) { return end(.unavailable, handle) }
      try receive(frame, simulation, handle)
    }
  }

  private func subscribe(at server: DatacenterSimulation.Server) throws {
    var subject = NamedSubject()
    subject.key = Tenant.service
    var request = SubscribeRequest()
    request.topic = StreamTopic.serviceHealth.rawValue
    request.namedSubject = subject
    request.token = token
    request.index = view.resumeIndex
    var headers: HPACKHeaders = [":method": "POST", ":path": SubscribeService.path, "content-type": "application/grpc"]
    headers.add(contentsOf: view.subscribed())

    var grpc = GRPCServer()
    grpc.serverStreaming(SubscribeService.path) {
      [subscriptions = server.machine.subscriptions] request, message, call in
      do {
        return try subscriptions.begin(SubscribeRequest(message), request.metadata, call)
      } catch {
        call.finish(error as? GRPCStatus ?? GRPCStatus(.internal, "\(error)"))
        return nil
      }
    }
    let handler = GRPCServerCallHandler(grpc, GRPCKeepalive(grpc.settings, isServer: true))
    let channel = EmbeddedChannel(handler: handler, loop: server.machine.loop)
    stream = (channel, server, server.life)
    decoder = GRPCMessageDecoder(bytesMax: .max)
    try channel.writeInbound(HTTP2Frame.FramePayload.headers(.init(headers: headers)))
    let message = ByteBuffer(grpcMessage: request.protobuf())
    try channel.writeInbound(HTTP2Frame.FramePayload.data(.init(data: .byteBuffer(message), endStream: true)))
  }

  func close() { stream.take()?.channel.close(promise: nil) }

  private func end(_ code: GRPCStatus.Code, _ handle: (Event) -> Void) {
    view.streamEnded(GRPCStatus(code, ""))
    close()
    handle(.ended(code))
  }

  private func receive(_ frame: HTTP2Frame.FramePayload, _ simulation: DatacenterSimulation, _ handle: (Event) -> Void)
    throws
  {
    switch frame {
    case .headers(let frame):
      if let code = frame.headers.first(name: "grpc-status").flatMap({ Int($0) }).flatMap(GRPCStatus.Code.init) {
        return end(code, handle)
      }
      view.streamBegan(frame.headers)
      if !view.isReplacing { handle(.resumed) }
    case .data(let frame):
      if case .byteBuffer(let bytes) = frame.data { decoder.append(bytes) }
      while stream != nil, let message = try decoder.next() {
        let event = try StreamEvent(message)
        if simulation.plan.lie == .lostEvents, event.serviceHealth?.op == CatalogOp.deregister { continue }
        let before = view
        if view.receive(event) { handle(.changed(from: before, isSnapshot: event.endOfSnapshot)) }
      }
    default: break
    }
  }
}
