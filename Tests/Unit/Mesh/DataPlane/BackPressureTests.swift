import NIOEmbedded
import NIOCore
import Testing

@testable import ProconsulDataPlane
@testable import ProconsulProxySpec

@Suite struct BackPressureTests {
  private let chunk = String(repeating: "x", count: 32 << 10)
  /// 2 MiB: more than all the buffers and windows on the way.
  private let chunkCount = 64

  private func expectBackPressure(from receiver: StreamPeer, to sender: StreamPeer) {
    receiver.setReading(false)
    var sent = 0
    while !sender.isCongested, sent < chunkCount {
      sender.send(body: chunk, ends: false)
      sent += 1
    }
    #expect(sender.isCongested)
    receiver.setReading(true)
    #expect(!sender.isCongested)
    #expect(receiver.body.utf8.count == sent * chunk.utf8.count)
  }

  @Test(arguments: Wire.http, Wire.http)
  func `A slow client slows the instance down, and loses nothing`(downstream: Wire, upstream: Wire) throws {
    let proxy = try TestProxy(downstream) { $0.cluster.protocol = upstream.rawValue }
    let client = try proxy.request()
    let server = try #require(proxy.requests.first)
    server.respond(ends: false)
    expectBackPressure(from: client, to: server)
  }

  @Test(arguments: Wire.http, Wire.http)
  func `A slow instance slows the upload down, and loses nothing`(downstream: Wire, upstream: Wire) throws {
    let proxy = try TestProxy(downstream) { $0.cluster.protocol = upstream.rawValue }
    let client = try proxy.request("POST", ends: false)
    expectBackPressure(from: try #require(proxy.requests.first), to: client)
  }

  @Test(arguments: Wire.http)
  func `An upload is paused while there is no upstream connection`(wire: Wire) throws {
    let proxy = try TestProxy(wire)
    proxy.dialOutcomes[1] = .hanging
    let client = try proxy.request("POST", ends: false)
    for _ in 0..<chunkCount { client.send(body: chunk, ends: false) }
    #expect(client.isCongested)
    proxy.dialOutcomes = [:]
    proxy.advance(by: .seconds(5))
    #expect(proxy.requests.first?.body.utf8.count == chunkCount * chunk.utf8.count)
  }

  @Test func `HTTP/2 sends the head of a response before its body when the socket becomes writable in between`() throws
  {
    let proxy = try TestProxy(.http2)
    let (near, far) = try FakeSocket.pair(on: proxy.loop)
    var streams: [StreamPeer] = []
    let server = try Connection(near, worker: proxy.worker)
    server.setDelegate(try HTTP2Connection(server, role: .server { streams.append(StreamPeer($0) {}) }))
    let client = try Connection(far, worker: proxy.worker)
    let codec = try HTTP2Connection(client, role: .client {})
    client.setDelegate(codec)
    let caller = StreamPeer(codec.openStream(), run: proxy.loop.run)
    caller.send(.head(Head("GET", "/", authority: "api", [:]), ends: true))

    near.isWritable = false
    near.pipeline.fireChannelWritabilityChanged()
    try #require(streams.first).respond(body: "whole")
    near.isWritable = true
    near.pipeline.fireChannelWritabilityChanged()
    proxy.loop.run()
    #expect(caller.status == 200 && caller.body == "whole")
  }

  @Test func `A stalled HTTP/2 stream does not hold up the others on its connection`() throws {
    let proxy = try TestProxy(.http2)
    try proxy.request().setReading(false)
    let other = try proxy.request()
    try #require(proxy.requests.count == 2 && proxy.dialedPorts.count == 1)
    proxy.requests[0].respond(body: String(repeating: chunk, count: chunkCount))
    proxy.requests[1].respond(body: "quick")
    #expect(other.body == "quick")
  }

  @Test(arguments: [true, false])
  func `A TCP tunnel reads only as fast as the other side does`(isUpload: Bool) throws {
    let proxy = try TestProxy(.tcp)
    let client = try proxy.connect()
    let server = try #require(proxy.rawUpstreams.first)
    let sender = isUpload ? client : server
    let receiver = isUpload ? server : client
    receiver.setReading(false)
    for _ in 0..<chunkCount { sender.send(chunk) }
    #expect(!sender.connection.channel.isWritable)
    receiver.setReading(true)
    #expect(receiver.text.utf8.count == chunkCount * chunk.utf8.count)
  }
}
