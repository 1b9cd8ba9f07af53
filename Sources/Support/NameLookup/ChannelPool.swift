import ProconsulDialing
import ProconsulSystem

/// Spreads questions over a bounded number of sockets.
///
/// A question gets a socket of its own while there are few, since an unpredictable port protects against forged answers
/// (RFC 5452). Beyond that, questions share sockets instead of waiting for one.
final class ChannelPool {
  private static let channelsPerServerMax = 16

  private let port: Int
  private var channels: [ServerChannel] = []
  /// Replies that were known without sending anything.
  private var refusals: [() -> Void] = []

  init(port: Int) { self.port = port }

  var questionCount: Int { channels.reduce(0) { $0 + $1.questionCount } }

  func withPort(_ server: String) -> String { server.contains(":") ? "[\(server)]:\(port)" : "\(server):\(port)" }

  /// - Parameter completion: is called once, by a later call of `exchange`.
  func ask(
    _ server: String, for name: String, _ family: NameSearch.Family, _ settings: ResolverSettings,
    _ completion: @escaping (NameSearch.Reply) -> Void
  ) {
    let route = ServerChannel.Route(server: server, port: port, settings)
    let existing = channels.filter { $0.route == route }
    var channel = existing.count < Self.channelsPerServerMax ? ServerChannel(route) : nil
    if let channel { channels.append(channel) } else { channel = existing.min { $0.questionCount < $1.questionCount } }
    guard let channel else { return refusals.append { completion(.failed(.other("cannot set up the resolver"))) } }
    channel.ask(for: name, family, completion)
  }

  /// Waits for the sockets, and delivers the replies that have arrived or timed out.
  func exchange(waitingWith poller: Poller, atMost limit: Duration?) {
    let sockets = channels.flatMap { channel in channel.sockets.map { (channel: channel, wanted: $0) } }
    let timeout = refusals.isEmpty ? (channels.map(\.timeLeft) + [limit]).compactMap { $0 }.min() : .zero
    for (socket, event) in zip(sockets, poller.wait(for: sockets.map(\.wanted), timeout: timeout))
    where event.reads || event.writes {
      socket.channel.handle(event)
    }
    let deliveries = refusals + channels.flatMap { $0.takeDeliveries() }
    refusals = []
    channels.removeAll { $0.questionCount == 0 }
    for deliver in deliveries { deliver() }
  }
}
