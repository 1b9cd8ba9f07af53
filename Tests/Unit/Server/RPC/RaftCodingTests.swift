import Basics
import Foundation
import Model
import NIOCore
import ProconsulRaft
import ProconsulSimulation
import Testing

@testable import ProconsulRPC
@testable import ProconsulRPCFraming
@testable import ProconsulTestSupport

@Suite struct RaftCodingTests {
  private static let from = RaftHeader(id: "s1", address: "127.0.0.1:8300")

  @Test func aPreVoteRequestIsWrittenAsTheReferenceDoes() {
    let request = RaftRequest.requestPreVote(RequestPreVoteRequest(term: 2, lastLogIndex: 300, lastLogTerm: 1))
    var expected: [UInt8] = [4, 0x86, 0xA4] + Array("Addr".utf8) + [0xAE] + Array("127.0.0.1:8300".utf8)
    expected += [0xA2] + Array("ID".utf8) + [0xA2] + Array("s1".utf8)
    expected += [0xAC] + Array("LastLogIndex".utf8) + [0xCD, 1, 44] + [0xAB] + Array("LastLogTerm".utf8) + [1]
    expected += [0xAF] + Array("ProtocolVersion".utf8) + [3, 0xA4] + Array("Term".utf8) + [2]
    #expect(request.encoded(from: Self.from) == expected)
  }

  @Test func signedNumbersAreWrittenInSignedFormats() {
    let cases: [(Int64, [UInt8])] = [
      (0, [0]), (127, [0x7F]), (128, [0xD1, 0, 0x80]), (65535, [0xD2, 0, 0, 0xFF, 0xFF]), (-1, [0xFF]),
      (1 << 32, [0xD3, 0, 0, 0, 1, 0, 0, 0, 0]),
    ]
    for (value, bytes) in cases {
      var writer = MessagePackWriter()
      RaftSigned(value).encode(&writer)
      #expect(writer.bytes == bytes)
    }
  }

  @Test func messagesAreTheSameAgainAfterTheirJourney() throws {
    let entries = [
      LogEntry(
        index: 5, term: 2, kind: .command, data: [1, 2], extensions: [3],
        appendedAt: WallTime(seconds: 5, nanoseconds: 6)),
      LogEntry(index: 6, term: 2, kind: .noop),
    ]
    let configuration = RaftConfiguration(servers: [RaftServer(id: "s1", address: "a:1")])
    let requests: [RaftRequest] = [
      .appendEntries(AppendEntriesRequest(term: 3)),
      .appendEntries(AppendEntriesRequest(term: 3, previousIndex: 4, previousTerm: 2, leaderCommitIndex: 4)),
      .appendEntries(
        AppendEntriesRequest(term: 3, previousIndex: 4, previousTerm: 2, entries: entries, leaderCommitIndex: 4)),
      .requestVote(RequestVoteRequest(term: 3, lastLogIndex: 9, lastLogTerm: 2, leadershipTransfer: true)),
      .requestPreVote(RequestPreVoteRequest(term: 3, lastLogIndex: 9, lastLogTerm: 2)),
      .installSnapshot(
        InstallSnapshotRequest(
          term: 3, lastLogIndex: 9, lastLogTerm: 2, configuration: configuration, configurationIndex: 1, size: 70000)),
      .timeoutNow,
    ]
    for request in requests {
      let bytes = request.encoded(from: Self.from)
      let decoded = try RaftRequest.decode(request.type, ByteBuffer(bytes: bytes.dropFirst()))
      #expect(decoded.request == request)
      #expect(decoded.from == Self.from)
    }
  }

  @Test func whatRepairAddsIsTheSameAgainAfterItsJourney() throws {
    var from = Self.from
    from.repairs = true
    let acknowledged: AcknowledgedIndexes = ["s1": 4, "s2": 0]
    let run = EntryRun(term: 2, first: 5, last: 9, previousTerm: 0)
    var heartbeat = AppendEntriesRequest(term: 3)
    heartbeat.readmission = Readmission(lastIndex: 9, commit: LogPosition(index: 8, term: 2))
    var append = AppendEntriesRequest(term: 3, previousIndex: 4, previousTerm: 2)
    append.acknowledged = acknowledged
    var vote = RequestVoteRequest(term: 3, lastLogIndex: 9, lastLogTerm: 2, leadershipTransfer: false)
    vote.acknowledged = acknowledged
    var preVote = RequestPreVoteRequest(term: 3, lastLogIndex: 9, lastLogTerm: 2)
    preVote.acknowledged = acknowledged
    var appended = AppendEntriesResponse(term: 3, lastLog: 1, success: true)
    appended.isIncomplete = true
    appended.awaitsReadmission = true
    var ballot = VoteResponse(term: 3, granted: false)
    ballot.ballot = .yielded
    ballot.isIncomplete = true
    ballot.acknowledged = acknowledged
    let inventory = LogInventory(
      term: 3, last: LogPosition(index: 4, term: 1), certain: LogPosition(index: 9, term: 2),
      runs: [run, EntryRun(term: 3, first: 11, last: 11, previousTerm: nil)])
    let exchanges: [(RaftRequest, RaftResponse)] = [
      (.appendEntries(heartbeat), .appendEntries(appended)), (.appendEntries(append), .appendEntries(appended)),
      (.requestVote(vote), .requestVote(ballot)), (.requestPreVote(preVote), .requestPreVote(ballot)),
      (.survey, .survey(inventory)), (.fetch(run), .fetch([LogEntry(index: 5, term: 2, kind: .command, data: [1])])),
    ]
    for (request, response) in exchanges {
      let decoded = try RaftRequest.decode(request.type, ByteBuffer(bytes: request.encoded(from: from).dropFirst()))
      #expect(decoded.request == request && decoded.from == from)
      let body = ByteBuffer(bytes: response.encoded(from: Self.from).dropFirst())
      #expect(try RaftResponse.decode(request.type, body).response == response)
    }
  }

  /// Older servers have neither id nor address in the header, and look for ours where they have them.
  @Test func requestsNameTheirSenderWhereOlderServersDo() throws {
    var append = MessagePackWriter()
    append.mapHeader(4)
    append.string("Entries")
    append.null()
    append.string("Leader")
    append.string("10.0.0.1:8300")
    append.string("ProtocolVersion")
    append.integer(3)
    append.string("Term")
    append.integer(2)
    let (request, from) = try RaftRequest.decode(.appendEntries, ByteBuffer(bytes: append.bytes))
    #expect(request == .appendEntries(AppendEntriesRequest(term: 2)))
    #expect(from == RaftHeader(id: "", address: "10.0.0.1:8300"))

    func sent(_ request: RaftRequest) -> ByteBuffer { ByteBuffer(bytes: request.encoded(from: Self.from).dropFirst()) }
    #expect(try RaftAppendRecord(decoding: sent(request)).leader.text == Self.from.address)
    let vote = RequestVoteRequest(term: 3, lastLogIndex: 9, lastLogTerm: 2, leadershipTransfer: false)
    #expect(try RaftVoteRecord(decoding: sent(.requestVote(vote))).candidate.text == Self.from.address)
    let install = InstallSnapshotRequest(
      term: 3, lastLogIndex: 9, lastLogTerm: 2, configuration: RaftConfiguration(), configurationIndex: 1, size: 1)
    #expect(try RaftInstallRecord(decoding: sent(.installSnapshot(install))).leader.text == Self.from.address)
  }

  // MARK: Recorded

  @Test(
    .needsRecordings,
    arguments: [
      "heartbeat", "lib-chunked", "lib-installsnapshot", "lib-timeoutnow", "lib-transfer-vote", "reelection-1",
      "vote-1", "vote-2",
    ])
  func recordedConnectionsAreUnderstoodAndWrittenAgain(name: String) throws {
    let recorded = try Recordings.connection("raft/\(name)")
    let exchanges = try #require(recorded.decoded["exchanges"] as? [[String: Any]])
    var types: [RaftRequestType] = []
    var reader = RaftStreamReader()
    reader.append(ByteBuffer(bytes: recorded.client.dropFirst()))
    while let byte = reader.byte() {
      let type = try #require(RaftRequestType(rawValue: byte))
      let expected = (exchanges[types.count]["request"] as? [String: Any])?["rpc"] as? String
      #expect("\(type)".lowercased() == expected?.lowercased())
      types.append(type)
      let body = try #require(try reader.value())
      let (request, from) = try RaftRequest.decode(type, body)
      let again = Array(request.encoded(from: from).dropFirst())
      #expect(again == Self.inUTC(Array(body.readableBytesView)), "request \(types.count)")
      if case .installSnapshot(let install) = request {
        var missing = install.size
        while missing > 0, let piece = reader.content(missing) { missing -= Int64(piece.readableBytes) }
        #expect(missing == 0)
      }
    }
    #expect(types.count == exchanges.count)
    var answers = RaftStreamReader()
    answers.append(ByteBuffer(bytes: recorded.server))
    for type in types {
      guard let error = try answers.value(), let body = try answers.value() else { break }
      #expect(try String(decoding: error) == "")
      let (response, responder) = try RaftResponse.decode(type, body)
      let from = try RaftHeaderRecord(decoding: body).header
      #expect(responder == from.id)
      #expect(response.namesResponder == !responder.isEmpty)
      #expect(response.encoded(from: from).dropFirst().elementsEqual(body.readableBytesView))
    }
  }

  /// The recordings were made on a machine whose local time zone had no offset; times are compared in UTC.
  private static func inUTC(_ bytes: [UInt8]) -> [UInt8] {
    let key = Array("AppendedAt".utf8)
    var bytes = bytes
    var place = 0
    while place + key.count + 16 <= bytes.count {
      if bytes[place] == key[0], bytes[place..<place + key.count].elementsEqual(key) {
        bytes[(place + key.count + 14)...(place + key.count + 15)] = [0xFF, 0xFF]
      }
      place += 1
    }
    return bytes
  }

  @Test(arguments: 0..<300 as Range<UInt64>) func aDamagedRequestIsRefusedOrCanBeSentOn(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    let request = RaftRequest.appendEntries(
      AppendEntriesRequest(
        term: 3, previousIndex: 4, previousTerm: 2,
        entries: (0..<3).map {
          LogEntry(index: 5 + $0, term: 2, kind: .command, data: [UInt8](repeating: 7, count: 40))
        }))
    var bytes = Array(request.encoded(from: Self.from).dropFirst())
    for _ in 0..<Int.random(in: 1...8, using: &random) {
      bytes[Int.random(in: 0..<bytes.count, using: &random)] = .random(in: 0...255, using: &random)
    }
    for type in [
      RaftRequestType.appendEntries, .requestVote, .installSnapshot, .timeoutNow, .requestPreVote, .survey, .fetch,
    ] {
      if let read = try? RaftRequest.decode(type, ByteBuffer(bytes: bytes)) {
        let sent = ByteBuffer(bytes: read.request.encoded(from: Self.from).dropFirst())
        #expect(try RaftRequest.decode(type, sent).request == read.request, "seed \(seed)")
      }
      _ = try? RaftResponse.decode(type, ByteBuffer(bytes: bytes))
    }
    var reader = RaftStreamReader()
    reader.append(ByteBuffer(bytes: bytes))
    while let value = try? reader.value() { #expect(value.readableBytes <= bytes.count, "seed \(seed)") }
  }
}
