import Basics
import Model
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import ProconsulProxySpec
import Synchronization

/// A request or connection that has passed a proxy. Queries, headers and bodies may hold secrets, and are not part of it.
package struct TapEvent: Record {
  package var time = Timestamp()
  package var proxy = ""
  package var source = ""
  package var destination = ""
  package var instance = ""
  /// "" for a connection that carried bytes.
  package var method = ""
  package var path = ""
  package var status = 0
  package var duration = GoDuration.zero
  package var failure = ""

  package init() {}

  package static let schema = Schema<TapEvent>("TapEvent") {
    $0.field("Time", \.time)
    $0.field("Proxy", \.proxy)
    $0.field("Source", \.source)
    $0.field("Destination", \.destination)
    $0.field("Instance", \.instance, .omitEmpty)
    $0.field("Method", \.method, .omitEmpty)
    $0.field("Path", \.path, .omitEmpty)
    $0.field("Status", \.status, .omitEmpty)
    $0.field("Duration", \.duration, .durationText)
    $0.field("Failure", \.failure, .omitEmpty)
  }
}

/// Tells what passes a sidecar, as lines of JSON, to those who connect to its public listener with the certificate of its own
/// service. Whoever may get that certificate could run the proxy themselves, and no further port or secret is needed.
package final class Tap: Sendable {
  static let applicationProtocol = "consul-tap"

  private let readers = Mutex<[any Channel]>([])

  private final class Reader: Receiver {
    private let connection: Connection

    init(_ connection: Connection) { self.connection = connection }

    func received(_ bytes: ByteBuffer) { connection.abort() }
    func inputEnded() { connection.abort() }
    func drain() { connection.finish() }
    func closed() {}
    func congested(_ isCongested: Bool) {}
    func tick(_ now: NIODeadline) {}
  }

  func add(_ connection: Connection) {
    let channel = connection.channel
    readers.withLock { $0.append(channel) }
    connection.onClose.append { [self] in readers.withLock { $0.removeAll { $0 === channel } } }
    connection.send(ByteBuffer(string: "\n"))
    connection.hand(to: Reader(connection))
  }

  /// Readers that do not keep up miss events.
  func tell(_ passage: Passage, _ visit: Visit) {
    let readers = readers.withLock { $0 }
    if readers.isEmpty { return }
    let (snapshot, isInbound) = (visit.worker.configuration.snapshot, visit.chain?.direction == .inbound)
    var event = TapEvent()
    (event.time, event.proxy) = (WallClock.now(), snapshot.id)
    event.source = isInbound ? visit.caller?.service ?? visit.ends.remote?.text ?? "" : snapshot.service
    event.destination = isInbound ? snapshot.service : passage.cluster?.settings.service ?? ""
    (event.instance, event.failure) = (passage.instance?.name ?? "", passage.failure?.rawValue ?? "")
    (event.method, event.path, event.status) = (
      passage.request?.method ?? "", passage.request?.path ?? "", passage.status
    )
    event.duration = GoDuration(nanoseconds: (passage.end - passage.start).nanoseconds / 1000 * 1000)
    let line = ByteBuffer(string: event.json + "\n")
    for reader in readers where reader.isWritable { reader.write(line, promise: nil) }
  }

  /// Reads the events of one sidecar until it ends or the task is cancelled.
  ///
  /// - Parameter tell: gets nil when the sidecar has accepted the reader.
  package static func follow(host: String, port: Int, as identity: ProxyIdentity, _ tell: (TapEvent?) -> Void)
    async throws
  {
    guard (1...65535).contains(port) else { throw ProxyError("it has no port") }
    var recipe = TLSRecipe(identity, isServer: false)
    recipe.protocols = [applicationProtocol]
    let (context, own) = (
      try recipe.context(), try NIOSSLCertificate.fromPEMBytes(Array(identity.certificate.utf8)).first?.uris
    )
    let stream = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup).connect(host: host, port: port)
    { channel in
      channel.eventLoop.makeCompletedFuture {
        let check = ApplicationProtocolNegotiationHandler { result in
          let isOwn = (try? channel.pipeline.syncOperations.nioSSL_peerCertificate())?.uris == own
          if !isOwn || result != .negotiated(applicationProtocol) {
            channel.pipeline.fireErrorCaught(
              ProxyError(isOwn ? "it is not the built-in proxy" : "it is another service's"))
          }
          return channel.eventLoop.makeSucceededVoidFuture()
        }
        try channel.pipeline.syncOperations.addHandlers(
          NIOSSLClientHandler(context: context, serverHostname: nil), check)
        return try NIOAsyncChannel<ByteBuffer, Never>(wrappingChannelSynchronously: channel)
      }
    }
    try await stream.executeThenClose { input, _ in
      var rest: [UInt8] = []
      for try await bytes in input {
        var lines = (rest + bytes.readableBytesView).split(
          separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        rest = Array(lines.removeLast())
        for line in lines { tell(line.isEmpty ? nil : try TapEvent(json: line)) }
      }
    }
  }
}
