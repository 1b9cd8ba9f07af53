import Model
import NIOCore
import ProconsulProxySpec
import Synchronization

/// Streams a sidecar's traffic as lines of JSON to clients that connect to its public listener with the certificate of its
/// own service. Anyone who can get that certificate could run the proxy themselves, so no other port or secret is needed.
package final class Tap: Sendable {
  static let applicationProtocol = "consul-tap"

  /// A subscriber only listens. Any input ends its connection.
  private final class Subscriber: ConnectionDelegate {
    private let connection: Connection

    init(_ connection: Connection) { self.connection = connection }

    func received(_ bytes: ByteBuffer) { connection.abort() }
    func inputEnded() { connection.abort() }
    func drain() { connection.finish() }
    func closed() {}
    func backPressureChanged(_ isCongested: Bool) {}
    func tick(_ now: NIODeadline) {}
  }

  private let subscribers = Mutex<[any Channel]>([])

  func subscribe(_ connection: Connection) {
    let channel = connection.channel
    subscribers.withLock { $0.append(channel) }
    connection.onClose.append { [self] in subscribers.withLock { $0.removeAll { $0 === channel } } }
    // An empty line confirms the subscription.
    connection.send(ByteBuffer(string: "\n"))
    connection.setDelegate(Subscriber(connection))
  }

  /// Subscribers that fall behind miss events.
  func publish(_ info: StreamInfo, isInbound: Bool, worker: Worker) {
    let channels = subscribers.withLock { $0 }
    if channels.isEmpty { return }
    let snapshot = worker.configuration.snapshot
    var event = TapEvent()
    event.time = Timestamp(unixNanoseconds: worker.environment.wallClock())
    event.proxy = snapshot.id
    event.source = isInbound ? info.connection.clientName : snapshot.service
    event.destination = isInbound ? snapshot.service : info.cluster?.settings.service ?? ""
    event.instance = info.instance?.name ?? ""
    event.failure = info.failure?.rawValue ?? ""
    event.method = info.request?.method ?? ""
    event.path = info.request?.path ?? ""
    event.status = info.status
    event.duration = GoDuration(nanoseconds: info.duration.nanoseconds / 1000 * 1000)
    let line = ByteBuffer(string: event.json + "\n")
    for channel in channels where channel.isWritable { channel.write(line, promise: nil) }
  }
}
