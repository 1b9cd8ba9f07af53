import Basics
import Model
import ProconsulSystem

/// The queries of one Lamport time.
struct QuerySlot: Sendable {
  var time: UInt64
  var ids: [UInt32]
}

/// A received query that may be answered once.
struct IncomingQuery: Sendable {
  var source: NodeAddress
  var sourceName: String
  var relayFactor: UInt8
  var deadline: GossipInstant
}

/// A query of this node, and its responders.
struct OutgoingQuery: Sendable {
  enum Purpose: Sendable {
    /// A query from a user of the pool.
    case request(UInt64)
    case keys(request: UInt64, KeyOperationResult)
    /// A name conflict vote: the responses, and those in favour of this node.
    case nameConflict(answers: Int, ours: Int)
  }

  var purpose: Purpose
  var acknowledged: Set<String> = []
  var answered: Set<String> = []

  var isNameConflict: Bool { if case .nameConflict = purpose { true } else { false } }
}

// Queries to all members, and their responses (wire/gossip.md, section 9).
extension SerfCore {
  /// Upper limit for the timeout of a received query.
  private static let queryTimeoutMax = GoDuration.hours(1)

  // MARK: Sending

  /// Sends a query to all members, including this one. `query` effects report the responses.
  ///
  /// - Throws: `queryTooLarge`.
  mutating func query(
    _ request: UInt64, _ name: String, _ payload: [UInt8], _ options: QueryOptions, _ now: GossipInstant
  ) throws(GossipError) {
    _ = try ask(name, payload, options, purpose: .request(request), now)
    settle(now)
  }

  mutating func ask(
    _ name: String, _ payload: [UInt8], _ options: QueryOptions, purpose: OutgoingQuery.Purpose, _ now: GossipInstant
  ) throws(GossipError) -> QueryKey {
    var query = QueryMessage()
    query.time = queryClock.time
    query.id = UInt32.random(in: 0...(.max >> 1), using: &random)
    query.address = Bytes(settings.advertised.ip.bytes)
    query.port = settings.advertised.port
    query.sourceNode = settings.name
    query.filters = options.filters.map { Bytes($0.encoded) }
    query.flags = options.wantsAcknowledgement ? QueryMessage.ackFlag : 0
    query.relayFactor = options.relayFactor
    query.timeout = options.timeout ?? defaultQueryTimeout
    query.name = name
    query.payload = Bytes(payload)
    let message = query.message(.query)
    guard message.count <= settings.querySizeMaximum else {
      throw .queryTooLarge(bytes: message.count, limit: settings.querySizeMaximum)
    }
    _ = queryClock.tick()
    let key = QueryKey(lamportTime: query.time, id: query.id)
    outgoingQueries[key] = OutgoingQuery(purpose: purpose)
    timers.schedule(.queryEnd(key), at: now + query.timeout)
    _ = handle(query, now)
    swim.broadcast(message, in: .queries)
    return key
  }

  /// The default timeout of a query.
  var defaultQueryTimeout: GoDuration {
    settings.gossipInterval * settings.queryTimeoutMultiplier
      * Int(Platform.decimalLogarithm(Double(aliveCount + 1)).rounded(.up))
  }

  // MARK: Receiving

  /// - Returns: whether to rebroadcast it.
  mutating func handle(_ query: QueryMessage, _ now: GossipInstant) -> Bool {
    queryClock.witness(query.time)
    guard query.time >= queryMinimum, !isTooOld(query.time, queryClock, queries.count), !queries.isEmpty else {
      return false
    }
    let index = Int(query.time % UInt64(queries.count))
    if let slot = queries[index], slot.time == query.time {
      guard !slot.ids.contains(query.id) else { return false }
      queries[index]?.ids.append(query.id)
    } else {
      queries[index] = QuerySlot(time: query.time, ids: [query.id])
    }
    if concerns(query) { consider(query, now) }
    return !query.isLocal
  }

  /// Whether all filters match this member. An invalid filter never matches.
  private func concerns(_ query: QueryMessage) -> Bool {
    let tags = members[settings.name]?.member.tags ?? settings.tags
    return query.filters.allSatisfy {
      (try? QueryFilter($0.bytes))?.accepts(name: settings.name, tags: tags) ?? false
    }
  }

  private mutating func consider(_ query: QueryMessage, _ now: GossipInstant) {
    guard let ip = IPAddress(bytes: query.address.bytes) else { return }
    let key = QueryKey(lamportTime: query.time, id: query.id)
    let incoming = IncomingQuery(
      source: NodeAddress(ip, query.port), sourceName: query.sourceNode, relayFactor: query.relayFactor,
      deadline: now + min(query.timeout, Self.queryTimeoutMax))
    if query.wantsAck {
      let ack = QueryResponseMessage(
        time: query.time, id: query.id, from: settings.name, flags: QueryMessage.ackFlag)
      send(ack, incoming, now)
    }
    if query.name.hasPrefix("_serf_") {
      return handleInternalQuery(query, incoming, now)
    }
    incomingQueries[key] = incoming
    timers.schedule(.answerEnd(key), at: incoming.deadline)
    deliver(
      .query(
        ReceivedQuery(
          key: key, name: query.name, payload: query.payload.bytes, source: query.sourceNode,
          deadline: incoming.deadline)))
  }

  /// Responds once to a received query.
  ///
  /// - Throws: `queryFinished` (also after an answer), `responseTooLarge`.
  mutating func respond(_ key: QueryKey, _ payload: [UInt8], _ now: GossipInstant) throws(GossipError) {
    guard let incoming = incomingQueries[key], now < incoming.deadline else { throw .queryFinished }
    let response = QueryResponseMessage(
      time: key.lamportTime, id: key.id, from: settings.name, payload: Bytes(payload))
    guard response.message(.queryResponse).count <= settings.queryResponseSizeMaximum else {
      throw .responseTooLarge(limit: settings.queryResponseSizeMaximum)
    }
    incomingQueries[key] = nil
    send(response, incoming, now)
    settle(now)
  }

  /// Sends a response directly and, if requested, through relays.
  mutating func send(_ response: QueryResponseMessage, _ incoming: IncomingQuery, _ now: GossipInstant) {
    let message = response.message(.queryResponse)
    if incoming.source == settings.advertised, ["", settings.name].contains(incoming.sourceName) {
      handle(response, now)
    } else {
      swim.sendUser(message, to: GossipRecipient(name: incoming.sourceName, address: incoming.source))
    }
    guard incoming.relayFactor > 0, members.count >= Int(incoming.relayFactor) + 1 else { return }
    let header = RelayHeader(
      address: .init(ip: Bytes(incoming.source.ip.bytes), port: Int(incoming.source.port)), name: incoming.sourceName)
    let relayed = SerfMessage.relay(header, message).encoded
    let own = settings.name
    let peers = swim.randomNodes(
      Int(incoming.relayFactor),
      where: { $0.state == .alive && $0.name != own && $0.versions.maximum >= ProtocolVersions.checksum })
    for peer in peers { swim.sendUser(relayed, to: peer.recipient) }
  }

  /// Forwards a message for another node.
  mutating func relay(_ header: RelayHeader, _ message: [UInt8], _ now: GossipInstant) {
    guard let ip = IPAddress(bytes: header.address.ip.bytes), let port = UInt16(exactly: header.address.port) else {
      return log(.warning, "ignoring relay to an invalid address")
    }
    swim.sendUser(message, to: GossipRecipient(name: header.name, address: NodeAddress(ip, port)))
  }

  // MARK: Responses

  mutating func handle(_ response: QueryResponseMessage, _ now: GossipInstant) {
    let key = QueryKey(lamportTime: response.time, id: response.id)
    guard var outgoing = outgoingQueries[key] else {
      return log(.debug, "ignoring late query response from \(response.from)")
    }
    if response.isAck {
      guard outgoing.acknowledged.insert(response.from).inserted else { return }
    } else {
      guard outgoing.answered.insert(response.from).inserted else { return }
    }
    switch outgoing.purpose {
    case .request(let request):
      emit(
        .query(
          request: request,
          response.isAck
            ? .acknowledged(by: response.from)
            : .answered(by: response.from, payload: response.payload.bytes)))
    case .keys(let request, var result):
      result.take(response)
      outgoing.purpose = .keys(request: request, result)
      if result.responseCount >= result.memberCount {
        outgoingQueries[key] = outgoing
        return finishQuery(key, now)
      }
    case .nameConflict(let answers, let ours):
      outgoing.purpose = .nameConflict(
        answers: answers + 1, ours: ours + (confirmsOurName(response.payload.bytes) ? 1 : 0))
    }
    outgoingQueries[key] = outgoing
  }

  private func confirmsOurName(_ payload: [UInt8]) -> Bool {
    guard case .conflictResponse(let member?)? = try? SerfMessage(payload) else { return false }
    return IPAddress(bytes: member.address.bytes) == settings.advertised.ip && member.port == settings.advertised.port
  }

  mutating func finishQuery(_ key: QueryKey, _ now: GossipInstant) {
    guard let outgoing = outgoingQueries.removeValue(forKey: key) else { return }
    switch outgoing.purpose {
    case .request(let request): emit(.query(request: request, .finished))
    case .keys(let request, let result): emit(.keysFinished(request: request, result))
    case .nameConflict(let answers, let ours): nameConflictEnded(answers: answers, ours: ours, now)
    }
  }
}
