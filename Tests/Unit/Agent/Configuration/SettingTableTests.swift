import Model
import ProconsulHCL
import Testing

@testable import ProconsulAgentConfiguration

@Suite struct SettingTableTests {
  @Test func optionsAreUnique() {
    let paths = SettingTable.all.map(\.path)
    #expect(Set(paths).count == paths.count)
    #expect(Set(paths.map { $0.lowercased() }).count == paths.count)
  }

  @Test func everyOptionHasADescription() {
    for setting in SettingTable.all {
      #expect(setting.meaning.count > 3 && setting.meaning.hasSuffix("."), "\(setting.path)")
    }
  }

  @Test func noOptionIsAlsoABlock() {
    let paths = Set(SettingTable.all.map(\.path))
    for path in paths {
      let isBlock = paths.contains { $0.hasPrefix(path + ".") }
      #expect(!isBlock, "\(path)")
    }
  }

  @Test func defaultsHaveTheTypeOfTheirOption() {
    for setting in SettingTable.all {
      guard let value = setting.defaultValue else { continue }
      let fits =
        switch (setting.type, value) {
        case (.bool, .bool), (.int, .int), (.string, .string), (.double, .double), (.double, .int): true
        case (.duration, .string(let text)): GoDuration(text) != nil
        case (.strings, .array): true
        default: false
        }
      #expect(fits, "\(setting.path)")
    }
  }

  @Test func deprecatedNamesMapToOptionsOfTheSameType() {
    for deprecation in Deprecation.all {
      guard let replacement = deprecation.replacement else { continue }
      let setting = SettingTable.setting(at: replacement)
      #expect(setting?.type.expected == deprecation.type.expected, "\(deprecation.path)")
    }
  }

  @Test func everyOptionCanBeWrittenInAFile() throws {
    for setting in SettingTable.all where !setting.traits.contains(.unwritable) {
      guard let value = Self.sample(setting.type) else { continue }
      let document = setting.path.split(separator: ".").reversed().reduce(value) { inner, name in
        .object(DynamicObject([(String(name), inner)]))
      }
      let values = try SettingDecoder.decode(document.object ?? DynamicObject())
      #expect(values[setting.path] == value, "\(setting.path)")
    }
  }

  private static func sample(_ type: SettingType) -> Dynamic? {
    switch type {
    case .bool: true
    case .int: 7
    case .double: .double(1.5)
    case .string: "x"
    case .duration: "1s"
    case .strings: ["x"]
    case .stringMap, .durationMap, .object: ["a": "1s"]
    case .objects: [["a": 1]]
    case .blocks, .namedBlocks, .definitions: nil
    }
  }

  @Test func internalOptionsCannotBeWrittenInAFile() {
    #expect(throws: ConfigurationError.unknownKeys(["consul.raft.election_timeout"])) {
      try SettingDecoder.decode(HCL.parse("consul { raft { election_timeout = \"1s\" } }").plainObject)
    }
  }

  @Test(arguments: [
    ("nonsense = 1 dns_config { typo_ttl = \"5s\" }", ["dns_config.typo_ttl", "nonsense"]),
    ("ports { htp = 1 } zzz {}", ["ports.htp", "zzz"]),
    ("check { name = \"s\" script = \"true\" interval = \"10s\" }", ["check.script"]),
    ("service { name = \"bad\" unknown = 1 }", ["service.unknown"]),
    (
      "service { name = \"x\" connect { sidecar_service { proxy { upstreams { typo = 1 } } } } }",
      [
        "service.connect.sidecar_service.proxy.upstreams.typo"
      ]
    ),
    ("service \"web\" { port = 80 }", ["service.web"]),
    ("services = [{ name = \"a\" }, { name = \"b\" typo = 1 }]", ["services[1].typo"]),
    ("tls { bogus {} }", ["tls.bogus"]),
    ("audit { sink \"a\" { type = \"file\" typo = 1 } }", ["audit.sink[a].typo"]),
    ("segments { name = \"a\" typo = 1 }", ["segments[0].typo"]),
  ])
  func unknownKeysAreAllReported(text: String, keys: [String]) {
    #expect(throws: ConfigurationError.unknownKeys(keys)) {
      try SettingDecoder.decode(HCL.parse(text).plainObject)
    }
  }

  @Test(arguments: [
    (
      "server = \"yes\" ports { http = \"many\" }",
      [
        "'ports.http' must be a whole number, not \"many\"",
        "'server' must be true or false, not \"yes\"",
      ]
    ),
    ("session_ttl_min = 10", ["'session_ttl_min' must be a duration, not 10: write it with a unit, such as \"10s\""]),
    ("recursors = \"8.8.8.8\"", ["'recursors' must be a list, not \"8.8.8.8\": write [\"8.8.8.8\"]"]),
    ("node_meta { a = 1 }", ["'node_meta[a]' must be text in quotes, not 1: write \"1\""]),
    ("dns_config = 1", ["'dns_config' must be a block in braces, not 1"]),
    ("dns_config {} dns_config {}", ["'dns_config' must be a block in braces, not a list: it may be given only once"]),
    (
      "service { name = \"a\" port = \"x\" check { interval = 10 } }",
      [
        "'service.check.interval' must be a duration, not 10: write it with a unit, such as \"10s\"",
        "'service.port' must be a whole number, not \"x\"",
      ]
    ),
    ("service { name = \"a\" tags = \"x\" }", ["'service.tags' must be a list, not \"x\": write [\"x\"]"]),
    (
      "bind_addr = [\"a\", \"b\"]",
      [
        "'bind_addr' must be text in quotes, not a list"
      ]
    ),
  ])
  func wrongTypesAreAllReported(text: String, messages: [String]) {
    #expect(throws: ConfigurationError.wrongTypes(messages)) {
      try SettingDecoder.decode(HCL.parse(text).plainObject)
    }
  }

  @Test func numbersAndBooleansMayBeQuoted() throws {
    let text = """
      {"server": "true", "ports": {"http": "8500"}, "limits": {"rpc_rate": "7.5"}, "bootstrap_expect": "0", "ui": "False",
       "service": {"name": "web", "port": "80", "enable_tag_override": "true"}}
      """
    let values = try SettingDecoder.decode(HCL.parse(text).plainObject)
    #expect(values["server"] == true && values["ports.http"] == 8500 && values["limits.rpc_rate"] == .double(7.5))
    #expect(values["bootstrap_expect"] == 0 && values["ui"] == false)
    let service = try ServiceDefinition(configuration: try #require(values.list("service").first?.object))
    #expect(service.port == 80 && service.enableTagOverride)
  }

  @Test func aCheckOfAServiceMayNameItsServiceAndAToken() throws {
    for checks in ["check { %@ }", "checks = [{ %@ }]", "connect { sidecar_service { check { %@ } } }"] {
      let check = "service_id = \"web\" token = \"x\" ttl = \"10s\""
      let text = "service { name = \"web\" \(checks.replacing("%@", with: check)) }"
      #expect(refusal(text) == nil, "\(text)")
    }
    #expect(refusal("service { name = \"web\" check { service = \"web\" ttl = \"10s\" } }") != nil)
  }

  @Test func whatTheSnapshotAgentReadsIsIgnored() throws {
    let loaded = try load(
      """
      snapshot_agent {
        http_addr = "127.0.0.1:8500" token = "x"
        snapshot { interval = "1h" retain = 30 }
        aws_storage { s3_region = "us-east-1" }
      }
      """)
    #expect(loaded.warnings.isEmpty && loaded.configuration.inertWarnings.isEmpty)
  }

  @Test func aBlockMayBeAListOfOne() throws {
    let values = try SettingDecoder.decode(
      HCL.parse(#"{"http_config": [{"response_headers": [{"X-Own": "yes"}]}], "limits": [{"rpc_max_burst": 3.0}]}"#)
        .plainObject)
    #expect(values.stringMap("http_config.response_headers") == ["X-Own": "yes"])
    #expect(values.int("limits.rpc_max_burst") == 3)
  }

  @Test func namesAreCaseInsensitiveAndNullIsIgnored() throws {
    let values = try SettingDecoder.decode(
      HCL.parse(#"{"Node_Name": "n", "PORTS": {"HTTP": 1}, "domain": null}"#).plainObject)
    #expect(values.string("node_name") == "n")
    #expect(values.int("ports.http") == 1)
    #expect(values["domain"] == nil)
  }
}
