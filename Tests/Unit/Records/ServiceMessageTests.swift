import Testing

@testable import Model
@testable import ProconsulCodec

/// A service with all that it can hold, as messages of Protocol Buffers carry it.
@Suite struct ServiceMessageTests {
  private static let text = #"""
    {"Kind": "connect-proxy", "ID": "p1", "Service": "proxy", "Tags": ["a", "b"], "Address": "192.0.2.1",
    "TaggedAddresses": {"wan": {"Address": "192.0.2.2", "Port": 2}}, "Meta": {"k": "v"}, "Port": 80, "SocketPath": "/s",
    "Weights": {"Passing": 3, "Warning": 2}, "EnableTagOverride": true, "Proxy":
    {"DestinationServiceName": "n", "DestinationServiceID": "i", "LocalServiceAddress": "127.0.0.1",
    "LocalServicePort": 8080, "LocalServiceSocketPath": "/l", "Mode": "transparent", "Config": {"a": 1}, "Upstreams": [
    {"DestinationType": "service", "DestinationNamespace": "ns", "DestinationPartition": "pt", "DestinationPeer": "pe",
    "DestinationName": "db", "Datacenter": "dc2", "LocalBindAddress": "127.0.0.2", "LocalBindPort": 9000,
    "LocalBindSocketPath": "/u", "LocalBindSocketMode": "0600", "Config": {"b": "c"}, "MeshGateway": {"Mode": "local"},
    "IngressHosts": ["h"], "CentrallyConfigured": true}], "MeshGateway": {"Mode": "remote"}, "Expose": {"Checks": true,
    "Paths": [{"ListenerPort": 1, "Path": "/h", "LocalPathPort": 2, "Protocol": "http", "ParsedFromCheck": true}]},
    "TransparentProxy": {"OutboundListenerPort": 15001, "DialedDirectly": true}, "MutualTLSMode": "strict",
    "AccessLogs": {"Enabled": true, "DisableListenerLogs": true, "Type": "file", "Path": "/a", "JSONFormat": "j",
    "TextFormat": "t"}, "EnvoyExtensions": [{"Name": "x", "Required": true, "Arguments": {"c": "d"},
    "ConsulVersion": "1", "EnvoyVersion": "2"}]},
    "Connect": {"Native": true, "SidecarService": {"Kind": "connect-proxy", "ID": "s1", "Name": "side", "Tags": ["t"],
    "Address": "192.0.2.3", "TaggedAddresses": {"lan": {"Address": "192.0.2.4", "Port": 4}}, "Meta": {"m": "n"}, "Port": 81,
    "SocketPath": "/t", "Check": {"CheckID": "c"}, "Checks": [{"CheckID": "d"}], "Weights": {"Passing": 5, "Warning": 4},
    "Token": "secret", "EnableTagOverride": true, "Proxy": {"Mode": "direct"}, "Connect": {"Native": true},
    "Locality": {"Region": "r2", "Zone": "z2"}}},
    "Locality": {"Region": "r", "Zone": "z"}, "LocallyRegisteredAsSidecar": true, "PeerName": "peer", "CreateIndex": 5,
    "ModifyIndex": 300}
    """#

  private static let message = #"""
    0a0d636f6e6e6563742d70726f7879120270311a0570726f78792201612201622a093139322e302e322e3132060a016b1201763850420408\#
    03100248015adc010a016e1201691a093132372e302e302e3120903f2a100a0e0a0161120911000000000000f03f324d0a07736572766963\#
    6512026e731a02646222036463322a093132372e302e302e3230a8463a0a0a080a016212031a016342070a056c6f63616c480152022f755a\#
    0430363030620270746a0270653a080a0672656d6f7465421408011210080112022f68180222046874747028014a0b7472616e7370617265\#
    6e74520508997510015a022f6c62170a017810011a0a0a080a016312031a01642201312a01326a14080110011a0466696c6522022f612a01\#
    6a32017462b30108011aa1010a0d636f6e6e6563742d70726f7879120273311a04736964652201742a093139322e302e322e3332060a016d\#
    12016e3851420e0a01634a008a01009201009a01004a0e0a01644a008a01009201009a01005204080510045a06736563726574600172103a\#
    0042004a0664697265637452006a007a0208018201140a036c616e120d0a093139322e302e322e3410048a01009201022f749a01080a0272\#
    3212027a32220b0a01731201661a0374637068017205080510ac027a140a0377616e120d0a093139322e302e322e3210028201008a01022f\#
    73920104706565729a01060a017212017a
    """#

  private func service() throws -> NodeService {
    var service = try NodeService(json: Self.text.utf8)
    var meta = PeeringServiceMeta()
    meta.sni = ["s"]
    meta.spiffeID = ["f"]
    meta.protocol = "tcp"
    service.connect.value.peerMeta = Boxed(meta)
    return service
  }

  @Test("every field of a service and of its parts has its number")
  func written() throws {
    let bytes = try service().protobuf()
    #expect(bytes.map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined() == Self.message)
  }

  @Test("what messages do not carry is all that is lost")
  func read() throws {
    var service = try service()
    let read = try NodeService(protobuf: service.protobuf())
    service.proxy.value.mutualTLSMode = ""
    service.proxy.value.upstreams[0].ingressHosts = []
    #expect(read == service)
  }

  @Test func namedPortsHaveConsulsNumbers() throws {
    let port: [UInt8] = [0x08, 7, 0x12, 1, 0x61, 0x18, 1]
    let tag: [UInt8] = [0x72]
    let text = #"""
      {"Ports": [{"Name": "a", "Port": 7, "Default": true}],
      "Proxy": {"LocalServicePorts": [{"Name": "a", "Port": 7, "Default": true}], "Upstreams": [{"DestinationPort": "b"}]}}
      """#
    let service = try NodeService(json: text.utf8)
    let bytes = service.protobuf()
    #expect(
      bytes.contains([0xA2, 1, 7] + port) && bytes.contains(tag + [7] + port) && bytes.contains(tag + [1, 0x62]))
    #expect(try NodeService(protobuf: bytes).protobuf() == service.protobuf())
  }
}
