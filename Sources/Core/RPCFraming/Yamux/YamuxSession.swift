import NIOCore

/// Multiplexed streams over one connection (wire/rpc.md, section 3). A pure core: `receive` takes received bytes and returns
/// events, `takeOutput` returns the bytes to send, and time is passed in as nanoseconds of a monotonic clock. After an error,
/// send the output and close the connection.
///
///     opened ──▶ data … ──▶ ended (the peer sends no more) ──▶ closed by both sides
///                    └────▶ reset (aborted)
package struct YamuxSession: Sendable {
  package enum Role: Sendable {
    case dialler, acceptor
  }

  package enum Event: Sendable, Equatable {
    /// The peer opened a stream.
    case opened(UInt32)
    /// The consumer calls `consume` when it has processed the data.
    case data(UInt32, ByteBuffer)
    /// The peer sends no more on this stream.
    case ended(UInt32)
    /// The stream was aborted; data in flight is lost.
    case reset(UInt32)
    /// The peer accepts no more streams; existing ones continue.
    case goneAway
  }

  /// The missing part of the current frame.
  private enum Reading {
    case header
    case payload(YamuxHeader, left: Int)
  }

  package let role: Role
  package let settings: YamuxSettings
  private(set) var streams: [UInt32: YamuxStream] = [:]
  private var nextID: UInt32
  /// Number of outgoing streams that the peer has not accepted yet.
  private(set) var unacceptedCount = 0
  private var incomingCount = 0
  private var hasGoneAway = false
  private var reading = Reading.header
  private var received = ByteBuffer()
  private var output: [ByteBuffer] = []
  private var events: [Event] = []

  private var pingAt: UInt64
  private var pingSent: (value: UInt32, deadline: UInt64)?
  private var pingValue: UInt32 = 0
  /// The earliest deadline of any stream; nil if there is none.
  private var streamDeadline: UInt64?

  package init(_ role: Role, settings: YamuxSettings = YamuxSettings(), now: UInt64) {
    self.role = role
    self.settings = settings
    nextID = role == .dialler ? 1 : 2
    pingAt = settings.keepAliveInterval > 0 ? now &+ settings.keepAliveInterval : .max
  }

  /// Number of streams that are not closed by both sides.
  package var streamCount: Int { streams.count }

  /// Whether `open` would succeed.
  package var mayOpen: Bool {
    !hasGoneAway && unacceptedCount < settings.unacceptedStreamsMax && nextID <= UInt32.max - 2
  }

  // MARK: Streams

  /// Opens a stream. Write data to it immediately: some peers accept no other stream before the first byte of this one arrives.
  ///
  /// - Returns: nil if too many streams are not accepted yet, or the peer accepts no more.
  package mutating func open(now: UInt64) -> UInt32? {
    guard mayOpen else { return nil }
    let id = nextID
    nextID += 2
    // The peer may have used a stream ID of this side.
    guard streams[id] == nil else { return open(now: now) }
    var stream = YamuxStream()
    let deadline = now &+ settings.openTimeout
    stream.acceptBefore = deadline
    streams[id] = stream
    unacceptedCount += 1
    expect(deadline)
    send(YamuxHeader(.windowUpdate, .syn, stream: id))
    return id
  }

  /// Sends `bytes`, as far as the send window allows, and the rest later. Does nothing on a closed stream.
  ///
  /// - Parameter prefix: a few bytes to send first, which spares the caller a copy of `bytes`.
  package mutating func write(_ bytes: ByteBuffer, after prefix: [UInt8] = [], to id: UInt32) {
    let count = prefix.count + bytes.readableBytes
    guard let place = streams.index(forKey: id), !streams.values[place].isClosing, count > 0 else { return }
    if streams.values[place].takeWindow(for: count) {
      return send(YamuxHeader(.data, stream: id, length: UInt32(count)), prefix: prefix, payload: bytes)
    }
    streams.values[place].unsent.append(ByteBuffer(bytes: prefix))
    streams.values[place].unsent.append(bytes)
    flush(id)
  }

  /// Bytes waiting for a larger send window.
  package func unsentBytes(_ id: UInt32) -> Int { streams[id]?.unsent.count ?? 0 }

  /// Reports `count` bytes of a stream as processed, so that the peer may send more.
  package mutating func consume(_ count: Int, of id: UInt32) {
    guard count > 0, let place = streams.index(forKey: id), let update = streams.values[place].consume(count) else {
      return
    }
    send(YamuxHeader(.windowUpdate, stream: id, length: update))
  }

  /// Ends the outgoing side of a stream. The stream is closed once the peer has done the same.
  package mutating func close(_ id: UInt32, now: UInt64) {
    guard var stream = streams[id], !stream.isClosing else { return }
    stream.isClosing = true
    if !stream.hasReceivedEnd {
      let deadline = now &+ settings.closeTimeout
      stream.closeBefore = deadline
      expect(deadline)
    }
    streams[id] = stream
    flush(id)
  }

  /// Aborts a stream.
  package mutating func reset(_ id: UInt32) {
    guard streams[id] != nil else { return }
    send(YamuxHeader(.windowUpdate, .rst, stream: id))
    remove(id)
  }

  /// Announces that this side accepts no more streams.
  package mutating func goAway(_ reason: YamuxGoAway) {
    send(YamuxHeader(.goAway, stream: 0, length: reason.rawValue))
  }

  private mutating func flush(_ id: UInt32) {
    guard var stream = streams[id] else { return }
    while stream.sendWindow > 0, let piece = stream.unsent.next(Int(min(stream.sendWindow, 1 << 30))) {
      stream.sendWindow -= UInt64(piece.readableBytes)
      send(YamuxHeader(.data, stream: id, length: UInt32(piece.readableBytes)), payload: piece)
    }
    if stream.isClosing, !stream.hasSentEnd, stream.unsent.isEmpty {
      stream.hasSentEnd = true
      send(YamuxHeader(.windowUpdate, .fin, stream: id))
    }
    streams[id] = stream
    removeIfDone(id)
  }

  private mutating func removeIfDone(_ id: UInt32) {
    if let stream = streams[id], stream.hasSentEnd, stream.hasReceivedEnd { remove(id) }
  }

  private mutating func remove(_ id: UInt32) {
    guard let stream = streams.removeValue(forKey: id) else { return }
    if stream.acceptBefore != nil { unacceptedCount -= 1 }
    if stream.isIncoming { incomingCount -= 1 }
  }

  // MARK: Receiving

  /// Processes received bytes, in any segmentation.
  ///
  /// - Throws: `YamuxError` if the session has to end. Earlier events are lost.
  package mutating func receive(_ bytes: ByteBuffer, now: UInt64) throws(YamuxError) -> [Event] {
    if received.readableBytes == 0 { received = bytes } else { received.writeImmutableBuffer(bytes) }
    do throws(YamuxError) {
      while try readOn(now: now) {}
    } catch {
      if case .goneAway = error {} else { goAway(.protocolError) }
      throw error
    }
    if received.readableBytes == 0 { received = ByteBuffer() } else { received.discardReadBytes() }
    // Traffic shows that the peer is alive, so postpone the ping. A server has thousands of sessions to ping.
    if !events.isEmpty, settings.keepAliveInterval > 0 { pingAt = now &+ settings.keepAliveInterval }
    defer { events = [] }
    return events
  }

  /// - Returns: false if more bytes are needed.
  private mutating func readOn(now: UInt64) throws(YamuxError) -> Bool {
    switch reading {
    case .header:
      guard let header = try YamuxHeader(reading: &received) else { return false }
      try take(header, now: now)
      return true
    case .payload(let header, let left):
      guard received.readableBytes > 0, let piece = received.readSlice(length: min(left, received.readableBytes)) else {
        return false
      }
      // Data of a closed stream is skipped.
      if streams[header.stream]?.hasReceivedEnd == false { events.append(.data(header.stream, piece)) }
      let rest = left - piece.readableBytes
      reading = rest > 0 ? .payload(header, left: rest) : .header
      if rest == 0 { try takeEnds(header) }
      return true
    }
  }

  private mutating func take(_ header: YamuxHeader, now: UInt64) throws(YamuxError) {
    switch header.kind {
    case .ping: takePing(header, now: now)
    case .goAway:
      guard let reason = YamuxGoAway(rawValue: header.length) else { throw .unknownGoAway(header.length) }
      guard reason == .normal else { throw .goneAway(reason) }
      hasGoneAway = true
      events.append(.goneAway)
    case .windowUpdate:
      try takeBeginnings(header)
      if var stream = streams[header.stream] {
        // No peer increases the window by more than this at a time.
        stream.sendWindow = min(stream.sendWindow + UInt64(header.length), UInt64(UInt32.max))
        streams[header.stream] = stream
        flush(header.stream)
      }
      try takeEnds(header)
    case .data:
      try takeBeginnings(header)
      if let place = streams.index(forKey: header.stream) {
        guard header.length <= streams.values[place].receiveWindow else { throw .windowExceeded(stream: header.stream) }
        streams.values[place].receiveWindow -= header.length
      }
      if header.length > 0 { reading = .payload(header, left: Int(header.length)) } else { try takeEnds(header) }
    }
  }

  /// Handles the flags that take effect before the frame's content.
  private mutating func takeBeginnings(_ header: YamuxHeader) throws(YamuxError) {
    let id = header.stream
    if header.flags.contains(.syn) {
      guard id != 0 else { throw .unexpectedFrame(stream: id) }
      guard streams[id] == nil else { throw .streamExists(id) }
      guard role == .acceptor, incomingCount < settings.incomingStreamsMax else {
        return send(YamuxHeader(.windowUpdate, .rst, stream: id))
      }
      var stream = YamuxStream()
      stream.isIncoming = true
      streams[id] = stream
      incomingCount += 1
      send(YamuxHeader(.windowUpdate, .ack, stream: id))
      events.append(.opened(id))
    }
    if header.flags.contains(.ack), streams[id]?.acceptBefore != nil {
      streams[id]?.acceptBefore = nil
      unacceptedCount -= 1
    }
  }

  /// Handles the flags that take effect after the frame's content.
  private mutating func takeEnds(_ header: YamuxHeader) throws(YamuxError) {
    let id = header.stream
    guard !header.flags.isDisjoint(with: [.rst, .fin]), let stream = streams[id] else { return }
    if header.flags.contains(.rst) {
      remove(id)
      events.append(.reset(id))
    } else if header.flags.contains(.fin) {
      guard !stream.hasReceivedEnd else { throw .unexpectedFrame(stream: id) }
      streams[id]?.hasReceivedEnd = true
      streams[id]?.closeBefore = nil
      events.append(.ended(id))
      removeIfDone(id)
    }
  }

  private mutating func takePing(_ header: YamuxHeader, now: UInt64) {
    if header.flags.contains(.syn) {
      send(YamuxHeader(.ping, .ack, stream: 0, length: header.length))
    } else if header.flags.contains(.ack), pingSent?.value == header.length {
      pingSent = nil
    }
  }

  // MARK: Time

  /// When `tick` is due.
  package var nextDeadline: UInt64 { min(pingSent?.deadline ?? .max, pingAt, streamDeadline ?? .max) }

  private mutating func expect(_ deadline: UInt64) { streamDeadline = min(streamDeadline ?? .max, deadline) }

  /// - Throws: `YamuxError` if the peer is considered dead.
  /// - Returns: streams that timed out.
  package mutating func tick(now: UInt64) throws(YamuxError) -> [Event] {
    if let pingSent, pingSent.deadline <= now { throw .keepAliveTimeout }
    if pingAt <= now {
      pingAt = now &+ settings.keepAliveInterval
      if pingSent == nil {
        pingSent = (pingValue, now &+ settings.keepAliveTimeout)
        send(YamuxHeader(.ping, .syn, stream: 0, length: pingValue))
        pingValue &+= 1
      }
    }
    if let streamDeadline, streamDeadline <= now { try expireStreams(now: now) }
    defer { events = [] }
    return events
  }

  private mutating func expireStreams(now: UInt64) throws(YamuxError) {
    streamDeadline = nil
    for (id, stream) in streams {
      if let deadline = stream.acceptBefore, deadline <= now { throw .openTimeout(stream: id) }
      if let deadline = stream.closeBefore, deadline <= now {
        reset(id)
        events.append(.reset(id))
        continue
      }
      if let deadline = stream.acceptBefore { expect(deadline) }
      if let deadline = stream.closeBefore { expect(deadline) }
    }
  }

  // MARK: Output

  /// Payloads up to this size are copied after their header; larger ones are sent in their own buffer.
  private static let copiedBytesMax = 4096

  private mutating func send(_ header: YamuxHeader, prefix: [UInt8] = [], payload: ByteBuffer? = nil) {
    if output.isEmpty { output.append(ByteBufferAllocator().buffer(capacity: 1024)) }
    header.write(to: &output[output.count - 1])
    guard let payload else { return }
    prefix.withUnsafeBytes { _ = output[output.count - 1].writeBytes($0) }
    if payload.readableBytes <= Self.copiedBytesMax {
      output[output.count - 1].writeImmutableBuffer(payload)
    } else {
      output.append(payload)
      output.append(ByteBuffer())
    }
  }

  package var hasOutput: Bool { !output.isEmpty }

  /// The bytes to send, in order.
  package mutating func takeOutput() -> [ByteBuffer] {
    defer { output = [] }
    if let last = output.last, last.readableBytes == 0 { output.removeLast() }
    return output
  }
}
