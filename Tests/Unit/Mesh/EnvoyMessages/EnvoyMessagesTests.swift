import Basics
import Foundation
import Model
import ProconsulTestSeed
import ProconsulTestSupport
import Testing

@testable import ProconsulEnvoyMessages

@Suite struct EnvoyMessagesTests {
  /// A line of `Tests/envoy-messages.jsonl`, whose bytes come from Python's protobuf by way of `Tests/tools/envoy_descriptors.py`.
  struct Golden: CustomTestStringConvertible {
    let testDescription: String
    let type: String
    let bytes: [UInt8]
    let json: Dynamic

    init?(_ line: ArraySlice<UInt8>) {
      guard let vector = try? Dynamic(json: Array(line)), let name = vector["name"]?.string,
        let type = vector["type"]?.string, let json = vector["json"], let encoded = vector["protobuf"]?.string,
        let bytes = try? Base64.decode(encoded).get()
      else { return nil }
      (testDescription, self.type, self.bytes, self.json) = (name, type, bytes, json)
    }
  }

  private static let lines: [ArraySlice<UInt8>] = {
    let file = Repository.file("Tests/envoy-messages.jsonl")
    return Array((try? Data(contentsOf: file)) ?? Data()).split(separator: UInt8(ascii: "\n"))
  }()

  static let golden = lines.compactMap(Golden.init)

  @Test func theTableOfMessagesIsWhole() {
    #expect(Self.golden.count == Self.lines.count)
    #expect(Self.golden.count >= 46)
  }

  @Test(arguments: golden) func messagesHaveTheBytesOfProtobuf(_ golden: Golden) throws {
    #expect(try EnvoyMessages.encode(golden.json, as: golden.type) == golden.bytes)
  }

  @Test(arguments: golden) func messagesHaveTheJSONOfProtobuf(_ golden: Golden) throws {
    #expect(try EnvoyMessages.decode(golden.bytes, as: golden.type) == golden.json)
  }

  @Test func everyMessageOfTheTableCanBeRead() throws {
    let types = MessageTable.shared.messages
    #expect(types.count > 1400)
    for type in types {
      #expect(zip(type.fields, type.fields.dropFirst()).allSatisfy { $0.number < $1.number }, "\(type.name)")
      for field in type.fields { #expect(type.field(field.name)?.number == field.number, "\(type.name).\(field.name)") }
      #expect(EnvoyMessages.type(type.name) === type)
    }
  }

  // MARK: Forms of the same message

  static let cluster = "envoy.config.cluster.v3.Cluster"

  static let forms: [(String, Dynamic, Dynamic)] = [
    (cluster, ["connectTimeout": "5s", "name": "a"], ["name": "a", "connect_timeout": "5.000s"]),
    (cluster, ["type": "EDS"], ["type": 3]),
    (cluster, ["name": "a"], ["name": "a", "altStatName": "", "lbPolicy": 0, "respectDnsTtl": false, "type": .null]),
    (cluster, ["perConnectionBufferLimitBytes": 7], ["perConnectionBufferLimitBytes": "7"]),
    (cluster, ["perConnectionBufferLimitBytes": 7], ["perConnectionBufferLimitBytes": .double(7)]),
    (
      cluster, ["metadata": ["filterMetadata": ["a": [:], "b": [:]]]],
      ["metadata": ["filterMetadata": ["b": [:], "a": [:]]]]
    ),
    ("envoy.config.core.v3.DataSource", ["inlineBytes": "+/8="], ["inlineBytes": "-_8"]),
    ("envoy.type.v3.Int64Range", ["start": "-9223372036854775808"], ["start": .int(.min)]),
    ("envoy.type.v3.DoubleRange", ["start": 1000], ["start": "1e3"]),
    (
      "google.protobuf.Any", ["@type": "type.googleapis.com/google.protobuf.BoolValue", "value": true],
      ["value": true, "@type": "type.googleapis.com/google.protobuf.BoolValue"]
    ),
  ]

  @Test(arguments: forms) func equalMessagesHaveEqualBytes(_ type: String, _ one: Dynamic, _ other: Dynamic) throws {
    #expect(try EnvoyMessages.encode(one, as: type) == EnvoyMessages.encode(other, as: type))
    #expect(try EnvoyMessages.encode(one, as: "type.googleapis.com/" + type) == EnvoyMessages.encode(one, as: type))
  }

  // MARK: Errors

  private static let filter = "type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy"

  static let errors: [(Dynamic, String)] = [
    (
      [
        "filterChains": [
          ["filters": [["name": "a"], ["typedConfig": ["@type": .string(filter), "statPrefixx": "a"]]]]
        ]
      ],
      "filterChains[0].filters[1].typedConfig.statPrefixx: no such field in "
        + "envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy"
    ),
    (
      ["filterChains": [["filters": [["typedConfig": ["@type": "x.googleapis.com/my.Filter"]]]]]],
      "filterChains[0].filters[0].typedConfig: unknown type \"x.googleapis.com/my.Filter\""
    ),
    (
      ["filterChains": [["filters": [["typedConfig": ["name": "a"]]]]]],
      "filterChains[0].filters[0].typedConfig: @type is missing"
    ),
    (["name": 5], "name: expected a string, not 5"),
    (["name": ["a"]], "name: expected a string, not a list"),
    (["stat_prefix": "a", "statPrefix": "b"], "statPrefix: given twice"),
    (
      ["address": ["pipe": ["path": "/a"], "socketAddress": ["address": "b"]]],
      "address.pipe: cannot be set together with socketAddress"
    ),
    (
      ["trafficDirection": "SIDEWAYS"],
      "trafficDirection: expected one of UNSPECIFIED, INBOUND, OUTBOUND, not \"SIDEWAYS\""
    ),
    (
      ["listenerFiltersTimeout": "5m"],
      "listenerFiltersTimeout: expected a duration in seconds, such as \"1.5s\", not \"5m\""
    ),
    (
      ["address": ["socketAddress": ["portValue": -1]]],
      "address.socketAddress.portValue: expected a whole number from 0 to 4294967295, not -1"
    ),
    (
      ["address": ["socketAddress": ["portValue": 4_294_967_296]]],
      "address.socketAddress.portValue: expected a whole number from 0 to 4294967295, not 4294967296"
    ),
    (
      ["address": ["socketAddress": ["portValue": .double(1.5)]]],
      "address.socketAddress.portValue: expected a whole number from 0 to 4294967295, not 1.5"
    ),
    (["filterChains": [:]], "filterChains: expected a list, not an object"),
    (["useOriginalDst": "true"], "useOriginalDst: expected true or false, not \"true\""),
    (
      ["metadata": ["filterMetadata": ["a": 5]]],
      "metadata.filterMetadata[\"a\"]: expected an object (google.protobuf.Struct), not 5"
    ),
    ("a", "expected an object (envoy.config.listener.v3.Listener), not \"a\""),
  ]

  @Test(arguments: errors) func errorsNameThePlace(_ listener: Dynamic, _ expected: String) {
    #expect {
      try EnvoyMessages.encode(listener, as: "envoy.config.listener.v3.Listener")
    } throws: {
      "\($0)" == expected
    }
  }

  @Test func unknownTypesAreNamed() {
    #expect(throws: EnvoyMessageError("unknown type \"envoy.Nothing\"")) {
      try EnvoyMessages.encode([:], as: "envoy.Nothing")
    }
    #expect(throws: EnvoyMessageError("unknown type \"\"")) { try EnvoyMessages.decode([], as: "") }
    #expect(EnvoyMessages.type("google.protobuf.Struct.FieldsEntry") == nil)
  }

  @Test func depthIsLimited() throws {
    var value: Dynamic = 1
    for _ in 0..<30 { value = [value] }
    let shallow = try EnvoyMessages.encode(value, as: "google.protobuf.Value")
    #expect(try EnvoyMessages.decode(shallow, as: "google.protobuf.Value") == value)
    for _ in 0..<100 { value = [value] }
    #expect(throws: EnvoyMessageError.self) { try EnvoyMessages.encode(value, as: "google.protobuf.Value") }
    // A ListValue in a Value in a ListValue …, as protobuf writes them: from the inside to the outside.
    var writer = ProtobufWriter()
    for depth in 0..<120 {
      var outer = ProtobufWriter()
      outer.encoded(depth % 2 == 0 ? 1 : 6, writer.bytes)
      writer = outer
    }
    #expect(throws: EnvoyMessageError.self) { try EnvoyMessages.decode(writer.bytes, as: "google.protobuf.Value") }
  }

  // MARK: Fields

  @Test func fieldsTellWhatTheyHold() throws {
    let type = try #require(EnvoyMessages.type(Self.cluster))
    let options = try #require(type.field("typed_extension_protocol_options"))
    #expect(options.name == "typedExtensionProtocolOptions")
    #expect(options.shape == .map)
    let detection = try #require(type.field("outlierDetection"))
    #expect(detection.shape == .single)
    if case .message(let message) = detection.kind {
      #expect(message.name == "envoy.config.cluster.v3.OutlierDetection")
    } else {
      Issue.record("outlierDetection is no message")
    }
    #expect(type.field("filters")?.shape == .list)
    #expect(type.field("nothing") == nil)
  }

  // MARK: Bytes from outside

  @Test(arguments: [1, 2, 3, TestSeed.value]) func noBytesAreTooOdd(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    var understood = 0
    for _ in 0..<4000 {
      guard let golden = Self.golden.randomElement(using: &random) else { return }
      var bytes = golden.bytes
      for _ in 0..<Int.random(in: 1...3, using: &random) {
        guard let place = bytes.indices.randomElement(using: &random) else { break }
        bytes[place] = .random(in: .min ... .max, using: &random)
      }
      guard let message = try? EnvoyMessages.decode(bytes, as: golden.type) else { continue }
      understood += 1
      let again = try EnvoyMessages.encode(message, as: golden.type)
      #expect(
        try EnvoyMessages.encode(EnvoyMessages.decode(again, as: golden.type), as: golden.type) == again, "seed \(seed)"
      )
    }
    #expect(understood > 0)
  }
}
