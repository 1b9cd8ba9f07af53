import Basics

@testable import ProconsulRaft

/// Messages in flight between servers. Loses, delays, duplicates and reorders them; every request eventually gets a response or
/// "unreachable", as with a transport with timeouts. Hosts have names, whichever servers run there.
struct SimulatedNetwork {
  enum Payload {
    case request(RaftRequest, from: RaftHeader, content: Content?)
    case response(Result<RaftResponse, PeerFailure>)
  }

  /// The snapshot content after a request.
  struct Content {
    var bytes: [UInt8]
    /// The connection breaks after this many bytes.
    var isCut = false
  }

  struct Message {
    var deliverAt: MonotonicInstant
    var exchange: Int
    var to: String
    var payload: Payload
  }

  /// A request whose sender waits for the response.
  struct Exchange {
    var from: String
    var life: Int
    /// The intended server, and the address that was tried.
    var asked: ServerID
    var address: ServerAddress
    /// The host at that address; "" if there is none.
    var to: String
    var context: RequestContext
    var isAnswered = false
  }

  struct Conditions {
    /// Per mille.
    var loss = 0
    var duplication = 0
    /// Probability that the connection breaks during a snapshot.
    var interruption = 0
    /// Nanoseconds.
    var delayMax: UInt64 = 5_000_000
    /// The timeout of a request.
    var patience: UInt64 = 300_000_000
  }

  var conditions = Conditions()
  /// Pairs of hosts that cannot reach each other.
  var cut: Set<[String]> = []
  /// One-way partitions: nothing arrives from the first at the second host.
  var oneWay: Set<[String]> = []
  /// Extra latency of slow hosts, in nanoseconds.
  var slow: [String: UInt64] = [:]
  private(set) var messages: [Message] = []
  private var exchanges: [Int: Exchange] = [:]
  private var nextExchange = 0
  private var random: SeededRandom

  init(seed: UInt64) { random = SeededRandom(seed: seed) }

  var nextDelivery: MonotonicInstant? { messages.lazy.map { $0.deliverAt }.min() }

  func isCut(from: String, to: String) -> Bool {
    cut.contains([from, to].sorted()) || oneWay.contains([from, to])
  }

  /// Delays a message because its receiver is paused.
  mutating func postpone(_ message: Message, until: MonotonicInstant) {
    var message = message
    message.deliverAt = until
    if case .response = message.payload { exchanges[message.exchange]?.isAnswered = false }
    messages.append(message)
  }

  private mutating func chance(_ perMille: Int) -> Bool {
    perMille > 0 && Int.random(in: 0..<1000, using: &random) < perMille
  }

  private mutating func delay(_ one: String, _ other: String) -> UInt64 {
    UInt64.random(in: 100_000...max(conditions.delayMax, 100_001), using: &random) + (slow[one] ?? 0)
      + (slow[other] ?? 0)
  }

  /// The delays of all copies of a packet; empty if it is lost.
  mutating func datagram(from: String, to: String) -> [UInt64] {
    if isCut(from: from, to: to) || chance(conditions.loss) { return [] }
    return (0..<(chance(conditions.duplication) ? 2 : 1)).map { _ in delay(from, to) }
  }

  /// - Parameters:
  ///   - host: the sender.
  ///   - asked: the intended server.
  ///   - to: the host at the address; nil if there is none.
  mutating func send(
    _ request: RaftRequest, content: [UInt8]? = nil, from: RaftHeader, host: String, life: Int, asked: ServerID,
    at address: ServerAddress, to: String?, context: RequestContext, now: MonotonicInstant
  ) {
    nextExchange += 1
    let exchange = nextExchange
    exchanges[exchange] = Exchange(
      from: host, life: life, asked: asked, address: address, to: to ?? "", context: context)
    let failure = Payload.response(.failure(.unreachable("deadline")))
    messages.append(
      Message(deliverAt: now + conditions.patience, exchange: exchange, to: host, payload: failure))
    guard let to, !isCut(from: host, to: to), !chance(conditions.loss) else { return }
    for _ in 0..<(chance(conditions.duplication) ? 2 : 1) {
      var sent = content.map { Content(bytes: $0) }
      if let content, chance(conditions.interruption) {
        sent = Content(bytes: Array(content.prefix(Int.random(in: 0...content.count, using: &random))), isCut: true)
      }
      let payload = Payload.request(request, from: from, content: sent)
      messages.append(Message(deliverAt: now + delay(host, to), exchange: exchange, to: to, payload: payload))
    }
  }

  mutating func reply(
    _ response: RaftResponse, to exchange: Int, by responder: ServerID, now: MonotonicInstant
  ) {
    guard let known = exchanges[exchange], !isCut(from: known.to, to: known.from), !chance(conditions.loss) else {
      return
    }
    let answer = response.given(by: response.namesResponder ? responder : "", insteadOf: known.asked)
    messages.append(
      Message(
        deliverAt: now + delay(known.to, known.from), exchange: exchange, to: known.from, payload: .response(answer)))
  }

  /// The next message to deliver. Responses are delivered once.
  mutating func takeDue(now: MonotonicInstant) -> (Message, Exchange)? {
    while let position = messages.indices.filter({ messages[$0].deliverAt <= now }).randomElement(using: &random) {
      let message = messages[position]
      messages.swapAt(position, messages.count - 1)
      messages.removeLast()
      guard var exchange = exchanges[message.exchange] else { continue }
      switch message.payload {
      case .request:
        if isCut(from: exchange.from, to: exchange.to) { continue }
        return (message, exchange)
      case .response:
        guard !exchange.isAnswered else { continue }
        exchange.isAnswered = true
        exchanges[message.exchange] = exchange
        // The timeout is obsolete.
        messages.removeAll { if case .response = $0.payload { $0.exchange == message.exchange } else { false } }
        return (message, exchange)
      }
    }
    return nil
  }
}
