import Testing

@testable import Model
@testable import ProconsulCodec

/// The external formats of checks: an agent's files, API responses, the Raft log and RPC messages.
@Suite struct CheckFormatTests {
  /// With something in every field.
  private static var definition: CheckType {
    var check = CheckType()
    check.checkID = "id"
    check.name = "name"
    check.status = "passing"
    check.notes = "notes"
    check.scriptArgs = ["a", "b"]
    check.http = "http"
    check.h2ping = "h2ping"
    check.h2pingUseTLS = false
    check.header = ["K": ["v"]]
    check.method = "method"
    check.body = "body"
    check.disableRedirects = true
    check.tcp = "tcp"
    check.tcpUseTLS = true
    check.udp = "udp"
    check.interval = .seconds(1)
    check.aliasNode = "node"
    check.aliasService = "service"
    check.dockerContainerID = "docker"
    check.shell = "shell"
    check.grpc = "grpc"
    check.osService = "os"
    check.grpcUseTLS = true
    check.tlsServerName = "server"
    check.tlsSkipVerify = true
    check.timeout = .seconds(2)
    check.ttl = .seconds(3)
    check.successBeforePassing = 1
    check.failuresBeforeWarning = 2
    check.failuresBeforeCritical = 3
    check.proxyHTTP = "proxy"
    check.proxyGRPC = "proxy2"
    check.deregisterCriticalServiceAfter = .seconds(4)
    check.outputMaxSize = 5
    return check
  }

  private static var kept: HealthCheckDefinition {
    var check = HealthCheckDefinition()
    check.http = "http"
    check.tlsServerName = "server"
    check.tlsSkipVerify = true
    check.header = ["K": ["v"]]
    check.method = "method"
    check.body = "body"
    check.disableRedirects = true
    check.tcp = "tcp"
    check.tcpUseTLS = true
    check.udp = "udp"
    check.h2ping = "h2ping"
    check.osService = "os"
    check.h2pingUseTLS = true
    check.interval = .seconds(1)
    check.outputMaxSize = 5
    check.timeout = .seconds(2)
    check.deregisterCriticalServiceAfter = .seconds(4)
    check.scriptArgs = ["a", "b"]
    check.dockerContainerID = "docker"
    check.shell = "shell"
    check.grpc = "grpc"
    check.grpcUseTLS = true
    check.aliasNode = "node"
    check.aliasService = "service"
    check.ttl = .seconds(3)
    check.sessionName = "session"
    return check
  }

  @Test("JSON has the fields in Consul's order, without those that hold nothing")
  func json() throws {
    let definition =
      #"{"CheckID":"id","Name":"name","Status":"passing","Notes":"notes","ScriptArgs":["a","b"],"HTTP":"http","#
      + #""H2PING":"h2ping","H2PingUseTLS":false,"Header":{"K":["v"]},"Method":"method","Body":"body","#
      + #""DisableRedirects":true,"TCP":"tcp","TCPUseTLS":true,"UDP":"udp","Interval":"1s","AliasNode":"node","#
      + #""AliasService":"service","DockerContainerID":"docker","Shell":"shell","GRPC":"grpc","OSService":"os","#
      + #""GRPCUseTLS":true,"TLSServerName":"server","TLSSkipVerify":true,"Timeout":"2s","TTL":"3s","#
      + #""SuccessBeforePassing":1,"FailuresBeforeWarning":2,"FailuresBeforeCritical":3,"ProxyHTTP":"proxy","#
      + #""ProxyGRPC":"proxy2","DeregisterCriticalServiceAfter":"4s","OutputMaxSize":5}"#
    #expect(Self.definition.json == definition)
    #expect(try CheckType(json: definition.utf8) == Self.definition)
    #expect(CheckType().json == "{}")
    let kept =
      #"{"HTTP":"http","TLSServerName":"server","TLSSkipVerify":true,"Header":{"K":["v"]},"Method":"method","#
      + #""Body":"body","DisableRedirects":true,"TCP":"tcp","TCPUseTLS":true,"UDP":"udp","H2PING":"h2ping","#
      + #""OSService":"os","H2PingUseTLS":true,"Interval":"1s","OutputMaxSize":5,"Timeout":"2s","#
      + #""DeregisterCriticalServiceAfter":"4s","ScriptArgs":["a","b"],"DockerContainerID":"docker","Shell":"shell","#
      + #""GRPC":"grpc","GRPCUseTLS":true,"AliasNode":"node","AliasService":"service","TTL":"3s","#
      + #""SessionName":"session"}"#
    #expect(Self.kept.json == kept)
    #expect(try HealthCheckDefinition(json: kept.utf8) == Self.kept)
    #expect(HealthCheckDefinition().json == "{}")
  }

  private func messagePack(_ value: Dynamic) -> [UInt8] {
    var writer = MessagePackWriter()
    value.encode(&writer)
    return writer.bytes
  }

  @Test("MessagePack has all fields, durations in nanoseconds")
  func messagePack() throws {
    let shared: KeyValuePairs<String, Dynamic> = [
      "ScriptArgs": ["a", "b"], "HTTP": "http", "H2PING": "h2ping", "Header": ["K": ["v"]], "Method": "method",
      "Body": "body", "DisableRedirects": true, "TCP": "tcp", "TCPUseTLS": true, "UDP": "udp",
      "Interval": 1_000_000_000, "AliasNode": "node", "AliasService": "service", "DockerContainerID": "docker",
      "Shell": "shell", "GRPC": "grpc", "OSService": "os", "GRPCUseTLS": true, "TLSServerName": "server",
      "TLSSkipVerify": true, "Timeout": 2_000_000_000, "TTL": 3_000_000_000,
      "DeregisterCriticalServiceAfter": 4_000_000_000, "OutputMaxSize": 5,
    ]
    func record(_ own: KeyValuePairs<String, Dynamic>) -> Dynamic {
      .object(DynamicObject((Array(shared) + Array(own)).map { (key: $0.key, value: $0.value) }))
    }
    let definition = record([
      "CheckID": "id", "Name": "name", "Status": "passing", "Notes": "notes", "H2PingUseTLS": false,
      "SuccessBeforePassing": 1, "FailuresBeforeWarning": 2, "FailuresBeforeCritical": 3, "ProxyHTTP": "proxy",
      "ProxyGRPC": "proxy2",
    ])
    #expect(Self.definition.messagePack == messagePack(definition))
    #expect(try CheckType(messagePack: Self.definition.messagePack) == Self.definition)
    let kept = record(["H2PingUseTLS": true, "SessionName": "session"])
    #expect(Self.kept.messagePack == messagePack(kept))
    #expect(try HealthCheckDefinition(messagePack: Self.kept.messagePack) == Self.kept)
    // A definition without content has all fields, too.
    #expect(CheckType().messagePack.prefix(3) == [0xDE, 0, 34])
    #expect(HealthCheckDefinition().messagePack.prefix(3) == [0xDE, 0, 26])
  }

  @Test("messages have Consul's numbers")
  func protobuf() throws {
    let definition = try ProtobufFields(Self.definition.protobuf())
    let texts: [UInt32: String] = [
      1: "id", 2: "name", 3: "passing", 4: "notes", 6: "http", 7: "method", 8: "tcp", 10: "node", 11: "service",
      12: "docker", 13: "shell", 14: "grpc", 23: "proxy", 24: "proxy2", 26: "body", 27: "server", 28: "h2ping",
      32: "udp", 33: "os",
    ]
    for (number, text) in texts { #expect(try definition.text(number) == text) }
    let numbers: [UInt32: UInt64] = [15: 1, 16: 1, 21: 1, 22: 3, 25: 5, 29: 2, 30: 0, 31: 1, 34: 1]
    for (number, value) in numbers { #expect(try definition.number(number) == value) }
    for (number, seconds) in [9: 1, 17: 2, 18: 3, 19: 4] as [UInt32: UInt64] {
      #expect(try definition.message(number)?.number(1) == seconds)
    }
    #expect(try CheckType(protobuf: Self.definition.protobuf()) == Self.definition)

    let kept = try ProtobufFields(Self.kept.protobuf())
    let keptTexts: [UInt32: String] = [
      1: "http", 4: "method", 5: "tcp", 11: "docker", 12: "shell", 13: "grpc", 15: "node", 16: "service", 18: "body",
      19: "server", 20: "h2ping", 23: "udp", 24: "os", 26: "session",
    ]
    for (number, text) in keptTexts { #expect(try kept.text(number) == text) }
    for (number, value) in [2: 1, 9: 5, 14: 1, 21: 1, 22: 1, 25: 1] as [UInt32: UInt64] {
      #expect(try kept.number(number) == value)
    }
    for (number, seconds) in [6: 1, 7: 2, 8: 4, 17: 3] as [UInt32: UInt64] {
      #expect(try kept.message(number)?.number(1) == seconds)
    }
    #expect(try HealthCheckDefinition(protobuf: Self.kept.protobuf()) == Self.kept)
  }

  @Test("every option travels in messages")
  func everyOptionHasANumber() throws {
    let sample = CheckOptions.schema.fields.map { field -> (key: String, value: Dynamic) in
      if field.options.contains(.durationText) { return (field.name, "1s") }
      if field.name == "ExpectedStatus" { return (field.name, [200, 401]) }
      return switch field.shape {
      case .string: (field.name, "x")
      case .strings: (field.name, ["x"])
      case .bool: (field.name, true)
      case .int, .uint: (field.name, 1)
      default: (field.name, ["K": ["v"]])
      }
    }
    var definition = CheckType()
    try definition.assign(DynamicObject(sample), DecodingContext())
    #expect(definition.options.json.contains(#""HTTP":"x""#))
    #expect(try CheckType(protobuf: definition.protobuf()).options == definition.options)
    var kept = HealthCheckDefinition()
    kept.options = definition.options
    #expect(try HealthCheckDefinition(protobuf: kept.protobuf()).options == definition.options)
  }

  @Test("the catalog takes options by their own names only, registrations by those of files, too")
  func names() throws {
    let input = #"{"args": ["a"], "tls_skip_verify": true}"#
    #expect(try HealthCheckDefinition(json: input.utf8) == HealthCheckDefinition())
    let check = try CheckType(json: input.utf8)
    #expect(check.scriptArgs == ["a"] && check.tlsSkipVerify)
  }
}
