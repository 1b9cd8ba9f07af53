import NIOCore
import NIOEmbedded
import NIOHPACK
import NIOHTTP2
import ProconsulAuthorization
import Testing

@testable import ProconsulGRPC
@testable import ProconsulRPC
@testable import ProconsulServer
@testable import ProconsulStore

/// A subscriber comes from a server that was further ahead.
@Suite struct LaggingServerTests {
  /// It has applied 10 of the leader's 20 entries.
  private final class Replica: LocalReplica {
    let store = StateStore { 0 }
    let access: (any AuthorizerResolver)? = nil
    let answersStaleReads = true
    let appliedIndex: UInt64 = 10
    let catchUp: CatchUp

    init(on loop: any EventLoop) {
      catchUp = CatchUp(on: loop)
      catchUp.connect(CatchUp.Indexes(applied: { 10 }, leader: { $0(20) }))
    }
  }

  @Test(arguments: [(UInt64(10), UInt64(10), false), (15, 5, true), (5, 15, true), (21, 5, false)])
  func itGetsNoOlderSnapshotThanItsView(index: UInt64, accessIndex: UInt64, isRefused: Bool) throws {
    var view = HealthView()
    view.streamBegan([SubscribeService.accessIndexName: String(accessIndex)])
    var end = StreamEvent()
    end.index = index
    end.endOfSnapshot = true
    _ = view.receive(end)
    view.streamEnded(Subscription.reset)
    let metadata = view.subscribed()

    let loop = EmbeddedEventLoop()
    let subscriptions = LocalSubscriptions(Replica(on: loop), group: loop)
    var grpc = GRPCServer()
    grpc.serverStreaming(SubscribeService.path) { _, _, call in
      var request = SubscribeRequest()
      request.topic = StreamTopic.serviceHealth.rawValue
      request.key = "web"
      return try? subscriptions.begin(request, metadata, call)
    }
    let handler = GRPCServerCallHandler(grpc, GRPCKeepalive(grpc.settings, isServer: true))
    let stream = EmbeddedChannel(handler: handler, loop: loop)
    let headers: HPACKHeaders = [":method": "POST", ":path": SubscribeService.path, "content-type": "application/grpc"]
    try stream.writeInbound(HTTP2Frame.FramePayload.headers(.init(headers: headers)))
    try stream.writeInbound(
      HTTP2Frame.FramePayload.data(.init(data: .byteBuffer(ByteBuffer(grpcMessage: [UInt8]())), endStream: true)))
    loop.advanceTime(by: CatchUp.timeout + .seconds(1))

    guard case .headers(let response) = try stream.readOutbound(as: HTTP2Frame.FramePayload.self) else {
      throw GRPCStatus(.internal, "no response")
    }
    #expect(response.headers["grpc-status"] == (isRefused ? [String(GRPCStatus.Code.unavailable.rawValue)] : []))
  }
}
