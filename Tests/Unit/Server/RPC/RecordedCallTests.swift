import Foundation
import Model
import NIOCore
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulCA
@testable import ProconsulFederation
@testable import ProconsulKernel
@testable import ProconsulOperator
@testable import ProconsulRPC
@testable import ProconsulRPCFraming
@testable import ProconsulServerTestSupport
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Calls that Consul's agents made.
@Suite(.exclusive) struct RecordedCallTests {
  /// Reads a request and an answer and writes both again.
  struct Form: Sendable {
    var request: @Sendable ([UInt8]) throws -> [UInt8]
    var response: @Sendable ([UInt8]) throws -> [UInt8]
  }

  static func form<Query: ReadQuery>(_ query: Query.Type) -> (String, Form) {
    (
      Query.method,
      Form(
        request: { try again(Query.Request.self, $0) },
        // All the way to what the readers see, and back.
        response: { bytes in
          let response = try Query.Response(decoding: ByteBuffer(bytes: bytes))
          var back = try Query.response(Query.reply(response))
          if let meta = Query.meta(of: response) { Query.setMeta(meta, of: &back) }
          var writer = MessagePackWriter()
          back.encode(&writer)
          return writer.bytes
        })
    )
  }

  static func form<Change: WriteRequest>(_ change: Change.Type) -> (String, Form) {
    (
      Change.method,
      Form(request: { try again(Change.Request.self, $0) }, response: { try again(Change.Response.self, $0) })
    )
  }

  /// The same for what travels as a raw string with maps in any order inside: the recorded bytes, if what was read from them is
  /// what is read from ours.
  private static func equally<Value: FieldValue>(_ type: Value.Type, _ bytes: [UInt8]) throws -> [UInt8] {
    let value = try Value(decoding: ByteBuffer(bytes: bytes))
    let written = try again(type, bytes)
    return try Value(decoding: ByteBuffer(bytes: written)) == value ? bytes : written
  }

  static func wrapped<Query: ReadQuery>(_ query: Query.Type) -> (String, Form) {
    (
      Query.method,
      Form(
        request: { try again(Query.Request.self, $0) },
        response: { bytes in
          let response = try Query.Response(decoding: ByteBuffer(bytes: bytes))
          var back = try Query.response(Query.reply(response))
          if let meta = Query.meta(of: response) { Query.setMeta(meta, of: &back) }
          #expect(back == response)
          return try equally(Query.Response.self, bytes)
        })
    )
  }

  static func wrapped<Change: WriteRequest>(_ change: Change.Type) -> (String, Form) {
    (
      Change.method,
      Form(request: { try equally(Change.Request.self, $0) }, response: { try again(Change.Response.self, $0) })
    )
  }

  private static func again<Value: FieldValue>(_ type: Value.Type, _ bytes: [UInt8]) throws -> [UInt8] {
    var writer = MessagePackWriter()
    try Value(decoding: ByteBuffer(bytes: bytes)).encode(&writer)
    return writer.bytes
  }

  static let forms: [String: Form] = Dictionary(
    uniqueKeysWithValues: [
      form(CatalogNodes.self), form(CatalogServices.self), form(CatalogServiceNodes.self),
      form(CatalogNodeServices.self), form(CatalogNodeServiceList.self), form(HealthServiceNodes.self),
      form(HealthServiceChecks.self), form(HealthNodeChecks.self), form(HealthChecksInState.self),
      form(CoordinateNodes.self), form(KVGet.self), form(KVList.self), form(KVKeys.self), form(SessionGet.self),
      form(SessionList.self), form(NodeSessions.self), form(TxnRead.self), form(PreparedQueryList.self),
      form(PreparedQueryExplain.self), form(AutopilotGetConfiguration.self), form(NodeDetailsList.self),
      form(NodeDetailsQuery.self), form(ServiceDump.self), form(CatalogRegister.self), form(CatalogDeregister.self),
      form(KVApply.self), form(SessionCreate.self), form(SessionRenew.self), form(TxnApply.self),
      form(PreparedQueryApply.self), form(CoordinateUpdate.self),
      form(ConnectCARoots.self), form(ConnectCAConfigurationGet.self), form(ConnectCASign.self),
      wrapped(ConfigEntryGet.self), wrapped(ConfigEntryList.self), wrapped(ConfigEntryListAll.self),
      wrapped(ConfigEntryApply.self), wrapped(ConfigEntryDelete.self), wrapped(ServiceConfigurationGet.self),
      form(DiscoveryChainGet.self), form(ConnectCASignIntermediate.self),
      form(IntentionList.self), form(IntentionGet.self), form(IntentionMatch.self), form(IntentionCheck.self),
      form(IntentionApply.self), form(FederationStateList.self), form(FederationStateApply.self),
    ])

  @Test(
    .needsRecordings,
    arguments: RecordedCall.connections)
  func recordedCallsAreReadAndWrittenAgain(name: String) throws {
    var seen = 0
    for (index, call) in try RecordedCall.all(name).enumerated() {
      guard let form = Self.forms[call.method] else { continue }
      seen += 1
      let place = "\(name) call \(index): \(call.method)"
      try Self.expectSame(form.request(call.request), call.request, "request of \(place)")
      guard call.error.isEmpty, !Self.isShortened(call.method) else { continue }
      try Self.expectSame(form.response(call.response), call.response, "answer of \(place)")
    }
    #expect(seen > 0)
  }

  /// Consul's agents show lists as they get them: one that is empty in a recorded answer is not nil in ours.
  @Test(
    .needsRecordings,
    arguments: RecordedCall.connections)
  func emptyListsStayLists(name: String) throws {
    for call in try RecordedCall.all(name) where call.error.isEmpty && !Self.isShortened(call.method) {
      guard let form = Self.forms[call.method] else { continue }
      let lost = Self.lostLists(
        try Dynamic(messagePack: call.response), try Dynamic(messagePack: form.response(call.response)))
      #expect(lost == [], "\(call.method)")
    }
  }

  private static func lostLists(_ recorded: Dynamic, _ written: Dynamic, at place: String = "") -> [String] {
    switch (recorded, written) {
    case (.array(let elements), .null): return elements.isEmpty ? [place] : []
    case (.array(let before), .array(let after)):
      return zip(before, after).flatMap { lostLists($0, $1, at: place + "[]") }
    case (.object(let before), .object(let after)):
      return before.members.flatMap { member in
        after[member.key].map { lostLists(member.value, $0, at: "\(place).\(member.key)") } ?? []
      }
    default: return []
    }
  }

  /// Answers of which the readers do not need all.
  private static func isShortened(_ method: String) -> Bool { method == "Catalog.ServiceNodes" }

  private static func expectSame(_ written: [UInt8], _ recorded: [UInt8], _ what: String) throws {
    let (written, recorded) = (Array(try canonical(written)), Array(try canonical(recorded)))
    guard written != recorded else { return }
    let place = max(0, zip(written, recorded).prefix { $0 == $1 }.count - 40)
    let parts = [written, recorded].map { String($0.dropFirst(place).prefix(100)) }
    Issue.record("\(what): written …\(parts[0])…, recorded …\(parts[1])…")
  }

  /// Text that is the same for values which the wire takes for the same: members in any order, nothing and an empty list.
  static func canonical(_ bytes: [UInt8]) throws -> String { text(try Dynamic(messagePack: bytes)) }

  private static func text(_ value: Dynamic) -> String {
    switch value {
    case .object(let members):
      let parts = members.map { "\($0): \(text($1))" }.sorted()
      return parts.isEmpty ? "null" : "{\(parts.joined(separator: ", "))}"
    case .array(let elements):
      return elements.isEmpty ? "null" : "[\(elements.map { text($0) }.joined(separator: ", "))]"
    default: return value.json
    }
  }

  // MARK: Replay

  /// The recorded requests against a server of ours: those that succeeded do so here, with an answer of the same shape.
  @Test(.needsRecordings, arguments: ["client-agent", "client-agent-2"])
  func recordedRequestsAreAnswered(name: String) async throws {
    let server = try await TestServer()
    server.backend.gossip.set(TestGossip("dc1"))
    var unknown: Set<String> = []
    for call in try RecordedCall.all(name) where call.error.isEmpty {
      do {
        let answer = try await server.client.call(
          call.method, Self.impatient(call), to: server.address, on: server.loop)
        #expect(try Self.shape(answer) == Self.shape(call.response), "\(call.method)")
      } catch RPCError.remote(let error) {
        let text = error.text
        if text.contains("can't find") { unknown.insert(call.method) } else { Self.check(text, call) }
      }
    }
    #expect(unknown == [])
    await server.stop()
  }

  /// Requests may refer to what this server never saw.
  private static func check(_ text: String, _ call: RecordedCall) {
    let expected: [String: [String]] = [
      "Session.Apply": ["Missing node registration", "is not registered on the node"],
      "PreparedQuery.Execute": ["Query not found"],
      // This server has no mesh.
      "ConnectCA.Roots": ["Connect must be enabled"], "ConnectCA.Sign": ["Connect must be enabled"],
      "ConnectCA.ConfigurationGet": ["Connect must be enabled"], "Intention.Match": ["Connect must be enabled"],
      "Intention.List": ["Connect must be enabled"], "Intention.Get": ["Connect must be enabled"],
      "Intention.Check": ["Connect must be enabled"], "Intention.Apply": ["Connect must be enabled"],
      "DiscoveryChain.Get": ["Connect must be enabled"],
      "PreparedQuery.Explain": ["Query not found"], "KVS.Apply": ["invalid session"],
    ]
    let isKnown = (expected[call.method] ?? []).contains { text.contains($0) } || text == "No path to datacenter"
    #expect(isKnown, "\(call.method): \(text)")
  }

  /// The request without waiting for changes.
  private static func impatient(_ call: RecordedCall) -> [UInt8] {
    guard call.method != "Txn.Read", let form = RecordedCallTests.waits[call.method] else { return call.request }
    return (try? form(call.request)) ?? call.request
  }

  private static let waits: [String: @Sendable ([UInt8]) throws -> [UInt8]] = [
    "KVS.Get": { try withoutIndex(ReadArguments<KVGet>.self, $0) },
    "Health.ServiceNodes": { try withoutIndex(ServiceSpecificRequest.self, $0) },
    "Catalog.ServiceNodes": { try withoutIndex(ServiceSpecificRequest.self, $0) },
    "Catalog.ListNodes": { try withoutIndex(DCSpecificRequest.self, $0) },
    "ConfigEntry.ResolveServiceConfig": { try withoutIndex(ReadArguments<ServiceConfigurationGet>.self, $0) },
  ]

  private static func withoutIndex<Request: RPCReadRequest>(_ type: Request.Type, _ bytes: [UInt8]) throws -> [UInt8] {
    var request = try Request(decoding: ByteBuffer(bytes: bytes))
    request.options.minIndex = 0
    return request.messagePack
  }

  /// The names of an answer's members, or the kind of a bare value.
  private static func shape(_ bytes: [UInt8]) throws -> [String] {
    try bytes.withUnsafeBytes { buffer in
      var reader = MessagePackReader(buffer)
      switch try reader.dynamic() {
      // Consul skips the field that we add to the result of a prepared query.
      case .object(let members): return members.map(\.key).filter { $0 != "Shuffled" }.sorted()
      case .string: return ["text"]
      case .bool: return ["bool"]
      case .array: return ["list"]
      case let other: return [other.json]
      }
    }
  }
}
