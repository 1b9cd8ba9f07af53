import Testing

@testable import Model
@testable import ProconsulCodec

/// What comes in once has to be readable wherever it goes from there.
@Suite struct NestingTests {
  private static func lists(_ levels: Int) -> String {
    String(repeating: "[", count: levels) + String(repeating: "]", count: levels)
  }

  private static func objects(_ levels: Int) -> String {
    String(repeating: #"{"a":"#, count: levels) + "1" + String(repeating: "}", count: levels)
  }

  private static func request(_ text: String) throws(JSONError) -> Dynamic {
    let result = Array(text.utf8).withUnsafeBytes { bytes in
      Result { () throws(JSONError) in try Dynamic(firstJSON: bytes) }
    }
    return try result.get()
  }

  @Test func whatAClientMayWriteIsReadableByEveryCodec() throws {
    // The braces of registration, service, proxy and configuration are the first four levels.
    for inner in [Self.lists(Nesting.written - 4), Self.objects(Nesting.written - 4)] {
      let text = #"{"Node":"n","Service":{"Service":"web","Proxy":{"Config":{"a":\#(inner)}}}}"#
      let request = try RegisterRequest(from: Self.request(text), DecodingContext())
      let service = try #require(request.service)
      #expect(!service.proxy.value.config.isEmptyValue)
      #expect(try RegisterRequest(messagePack: request.messagePack).service?.proxy == service.proxy)
      #expect(try RegisterRequest(json: request.json.utf8).service?.proxy == service.proxy)
      #expect(try ConnectProxyConfig(protobuf: service.proxy.value.protobuf()) == service.proxy.value)
    }
  }

  @Test func whatAClientMayNotWriteIsToldSo() {
    for text in [Self.lists(Nesting.written + 1), Self.objects(Nesting.written + 1), Self.lists(100_000)] {
      #expect(throws: JSONError.tooDeep(limit: 64)) { try Self.request(text) }
    }
    #expect("\(JSONError.tooDeep(limit: 64))" == "exceeded max depth (64)")
    let many = "[" + String(repeating: "0,", count: TextLimits.request.values) + "0]"
    #expect(throws: JSONError.tooManyValues(limit: 100_000)) { try Self.request(many) }
    #expect(throws: Never.self) { try Dynamic(json: Array(many.utf8)) }
  }

  @Test func whatIsAppliedIsReadableInsideAnAnswer() throws {
    var value = Dynamic.int(1)
    for _ in 0..<Nesting.applied { value = .object(DynamicObject([("a", value)])) }
    var proxy = ConnectProxyConfig()
    proxy.config["a"] = value
    #expect(try ConnectProxyConfig(protobuf: proxy.protobuf()) == proxy)
    #expect(try ConnectProxyConfig(messagePack: proxy.messagePack) == proxy)
    #expect(try ConnectProxyConfig(json: proxy.json.utf8) == proxy)
  }

  @Test func ofSeveralMembersWithOneNameTheLastCounts() throws {
    let value = try Self.request(#"{"a":1,"b":{"c":1,"c":2},"a":3}"#)
    #expect(value.json == #"{"a":3,"b":{"c":2}}"#)
    #expect(value == value)
    let many = "{" + (0..<20).map { #""k\#($0 % 10)":\#($0)"# }.joined(separator: ",") + "}"
    #expect(try Self.request(many).object?.map(\.key) == (0..<10).map { "k\($0)" })
    #expect(try Self.request(many)["k3"] == 13)
  }

  @Test func objectsAreEqualInAnyOrder() throws {
    #expect(try Self.request(#"{"a":1,"b":{"c":1}}"#) == Self.request(#"{"b":{"c":1},"a":1}"#))
    #expect(try Self.request(#"{"a":1,"b":2}"#) != Self.request(#"{"b":1,"a":2}"#))
    #expect(try Self.request(#"{"a":1,"b":2}"#) != Self.request(#"{"a":1,"c":2}"#))
    #expect(try Self.request(#"{"a":1}"#) != Self.request(#"{"a":1,"b":2}"#))
  }

  @Test func numbersThatJSONDoesNotHaveAreNone() throws {
    for number in [Double.nan, .infinity, -.infinity] {
      var proxy = ConnectProxyConfig()
      proxy.config["a"] = .double(number)
      #expect(proxy.config["a"]?.json == "null")
      #expect(try ConnectProxyConfig(messagePack: proxy.messagePack).config["a"] == .null)
      #expect(try ConnectProxyConfig(protobuf: proxy.protobuf()).config["a"] == .null)
    }
  }

  @Test func mapsTakeTheirEntriesInAnyOrderAndTheLastOfEachKey() throws {
    let map = StringMap([
      (key: "b", value: "1"), (key: "a", value: "2"), (key: "b", value: "3"), (key: "c", value: "4"),
    ])
    #expect(map == ["a": "2", "b": "3", "c": "4"])
    #expect(map.keys == ["a", "b", "c"])
    #expect(try StringMap(from: Self.request(#"{"z":"1","y":"2"}"#), DecodingContext()).keys == ["y", "z"])
    #expect(try !StringMap(from: Self.request("{}"), DecodingContext()).isNil)
    #expect(try StringMap(from: .null, DecodingContext()).isNil)
  }

  @Test func timesOfAnyAgeCanBeShown() {
    for seconds in [Int64.min, .min + 1, -1, 0, .max, Timestamp.unixOffset, Timestamp.unixOffset &+ .min] {
      let time = Timestamp(seconds: seconds)
      #expect(time.description.hasSuffix("Z") && time.longText.hasSuffix("UTC"))
    }
    #expect(Timestamp(unixSeconds: -1).description == "1969-12-31T23:59:59Z")
    #expect(Timestamp(unixSeconds: -86_401).longText == "Tuesday, 30-Dec-69 23:59:59 UTC")
  }

  @Test(arguments: [
    "9999-12-31T23:59:59-00:01", "0000-01-01T00:00:00+00:01", "-001-01-01T00:00:00Z", "+001-01-01T00:00:00Z",
    "2024-01-01T00:00:00+-1:00",
  ])
  func timesThatCannotBeWrittenAgainAreRefused(text: String) { #expect(Timestamp(text) == nil) }

  @Test(arguments: ["9999-12-31T23:59:59Z", "0000-01-01T00:00:00Z", "2024-02-29T12:30:00.5+02:00"])
  func timesAreWrittenAsTheyWereRead(text: String) throws {
    let time = try #require(Timestamp(text))
    #expect(Timestamp(time.description) == time)
  }
}
