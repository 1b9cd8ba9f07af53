import ProconsulDialing
import Basics
package import Model
import NIOCore
import NIOPosix
import ProconsulSystem

/// Creates a check that pings a host, and is critical after three pings in a row without a reply.
///
/// - Throws: `invalid` if this process may not send pings.
package func makePingCheck(
  id: String, host: String, interval: GoDuration, initial: CheckStatus, observer: any CheckObserver,
  environment: CheckEnvironment
) throws(CheckError) -> any RunningCheck {
  guard let socket = try? Socket.forPings(isIPv4: true) else {
    throw .invalid("the agent may not send pings; add its group to net.ipv4.ping_group_range, or give it CAP_NET_RAW")
  }
  socket.close()
  var definition = CheckType()
  definition.interval = interval
  definition.failuresBeforeWarning = 3
  definition.failuresBeforeCritical = 3
  // No kind of check names a ping, so it runs as the other one that sends datagrams.
  return IntervalCheck(
    id: id, kind: .udp, probe: PingProbe(host: host, timeout: min(interval, .seconds(3))),
    definition: definition, log: CheckLog(id: id, serviceID: "", initial: initial, logger: environment.logger),
    observer: observer, environment: environment)
}

private struct PingProbe: Probe {
  let host: String
  let timeout: GoDuration

  func run(on loop: any EventLoop, _ finish: @escaping Attempt.Finish) -> any CancellableRun {
    let attempt = Attempt(on: loop, timeout: timeout, finish)
    let found = HostResolver.addresses(of: host, port: 0, within: TimeAmount(timeout.duration), on: loop)
    attempt.limit { .critical("ping \(host): no reply within \(timeout)") }
    found.flatMapThrowing { ($0[0], try Self.connectedSocket(to: $0[0])) }.flatMap { address, descriptor in
      let request = EchoRequest(isIPv4: address.protocol == .inet, payload: (0..<16).map { _ in .random(in: 0...255) })
      return DatagramBootstrap(group: loop).withBoundSocket(descriptor).flatMap { channel in
        attempt.opened(channel)
        return channel.pipeline.addHandler(ReplyReader(request) { attempt.finish(result(of: $0)) }).flatMap {
          channel.writeAndFlush(AddressedEnvelope(remoteAddress: address, data: ByteBuffer(bytes: request.bytes)))
        }
      }
    }.whenFailure { attempt.finish(result(of: $0)) }
    return attempt
  }

  private func result(of error: (any Error)?) -> ProbeResult {
    guard let error else { return .passing("ping \(host): reply received") }
    let reason =
      (error as? IOError).map { errnoText($0.errnoCode) } ?? (error as? SystemError)?.reason
    return .critical("ping \(host): \(reason ?? "\(error)")")
  }

  /// Connected, so that it receives only the packets of this host.
  private static func connectedSocket(to address: SocketAddress) throws -> Int32 {
    let socket = try Socket.forPings(isIPv4: address.protocol == .inet)
    do {
      try socket.connect(to: address)
      return socket.descriptor
    } catch {
      socket.close()
      throw error
    }
  }
}

private final class ReplyReader: ChannelInboundHandler, Sendable {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  private let request: EchoRequest
  private let finish: @Sendable ((any Error)?) -> Void

  init(_ request: EchoRequest, finish: @escaping @Sendable ((any Error)?) -> Void) {
    self.request = request
    self.finish = finish
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if request.isAnswered(by: Array(unwrapInboundIn(data).data.readableBytesView)) { finish(nil) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { finish(error) }
}
