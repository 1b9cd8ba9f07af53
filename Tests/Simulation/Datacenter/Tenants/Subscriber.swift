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

/// Keeps a tenant's view of the service current through a stream, which breaks now and then and continues at any server. The
/// view must never go back, in its instances or in its permissions.
final class Subscriber: SimulatedClient {
  let number: Int
  let onlyReads = true
  private let tenant: Tenant
  private var view = HealthView()
  /// The server's end of an HTTP/2 stream.
  private var stream: (channel: EmbeddedChannel, server: DatacenterSimulation.Server, life: Int)?
  private var decoder = GRPCMessageDecoder(bytesMax: .max)

  init(number: Int, _ tenant: Tenant) {
    self.number = number
    self.tenant = tenant
  }

  func turn(_ simulation: DatacenterSimulation) {
    defer { simulation.resume(self) }
    do {
      guard let (channel, server, life) = stream else { return try subscribe(simulation) }
      guard server.isRunning, server.life == life else { return close() }
      func happens(oneIn count: Int) -> Bool {
        !simulation.isLoadOver && Int.random(in: 0..<count, using: &simulation.random) == 0
      }
      channel.isWritable = !happens(oneIn: 6)
      channel.pipeline.fireChannelWritabilityChanged()
      while stream != nil, let frame = try channel.readOutbound(as: HTTP2Frame.FramePayload.self) {
        if happens(oneIn: 12) { return close() }
        try receive(frame, simulation)
      }
    } catch {
      simulation.report("a stream fails: \(error)")
    }
  }

  private func subscribe(_ simulation: DatacenterSimulation) throws {
    guard let server = simulation.anyAwakeServer() else { return }
    var subject = NamedSubject()
    subject.key = Tenant.service
    var request = SubscribeRequest()
    request.topic = StreamTopic.serviceHealth.rawValue
    request.namedSubject = subject
    request.token = tenant.secret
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

  private func close() { stream.take()?.channel.close(promise: nil) }

  private func receive(_ frame: HTTP2Frame.FramePayload, _ simulation: DatacenterSimulation) throws {
    switch frame {
    case .headers(let frame):
      guard let code = frame.headers.first(name: "grpc-status").flatMap({ Int($0) }).flatMap(GRPCStatus.Code.init)
      else {
        return view.streamBegan(frame.headers)
      }
      view.streamEnded(GRPCStatus(code, ""))
      close()
    case .data(let frame):
      if case .byteBuffer(let bytes) = frame.data { decoder.append(bytes) }
      while let message = try decoder.next() { apply(try StreamEvent(message), simulation) }
    default: break
    }
  }

  private func apply(_ event: StreamEvent, _ simulation: DatacenterSimulation) {
    if simulation.plan.lie == .lostEvents, event.serviceHealth?.op == CatalogOp.deregister { return }
    let before = view.position
    guard view.receive(event) else { return }
    tenant.check(view.instances, at: view.position, simulation)
    if view.index < before.index || view.position.accessIndex < before.accessIndex {
      simulation.report("a stream goes back from \(before) to \(view.position)")
    }
  }

  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    tenant.disagreement(of: "a stream", seeing: view.isComplete ? view.instances : nil, with: state, simulation)
  }
}
