import Model
import Testing

@testable import ProconsulAgentConfiguration

@Suite struct AddressTests {
  private static let interfaces: [NetworkInterface] = [
    .loopback,
    .make("eth1", "192.168.7.9", 16, ["up", "broadcast", "forwardable"]),
    .make("eth0", "10.1.2.3", 24, ["up", "broadcast", "forwardable"], isDefault: true),
    .make("eth0", "fe80::1", 64, ["up", "broadcast"], isDefault: true),
    .make("pub0", "8.8.4.4", 24, ["up", "forwardable"]),
    .make("pub0", "2a00::5", 64, ["up", "forwardable"]),
    .make("docker0", "172.17.0.1", 16, ["broadcast", "forwardable"]),
  ]

  @Test(arguments: [
    ("127.0.0.1", "127.0.0.1"), ("{{ GetPrivateIP }}", "10.1.2.3"), ("{{GetPublicIP}}", "8.8.4.4"),
    ("{{ GetPrivateIPs }}", "192.168.7.9 172.17.0.1 10.1.2.3"), ("{{ GetPublicIPs }}", "8.8.4.4 2a00::5"),
    ("{{ GetInterfaceIP \"eth1\" }}", "192.168.7.9"), ("{{ GetInterfaceIP \"lo\" }}", ""),
    ("{{ GetInterfaceIPs \"pub0\" }}", "8.8.4.4 2a00::5"), ("{{ GetInterfaceIP \"nosuch0\" }}", ""),
    ("{{ GetPrivateInterfaces | include \"network\" \"10.0.0.0/8\" | attr \"address\" }}", "10.1.2.3"),
    ("{{ GetAllInterfaces | include \"flags\" \"loopback\" | join \"address\" \" \" }}", "127.0.0.1"),
    (
      "{{ GetAllInterfaces | include \"name\" \"^eth\" | include \"flags\" \"forwardable|up\" | attr \"address\" }}",
      "192.168.7.9"
    ),
    ("{{ GetPrivateInterfaces | exclude \"name\" \"eth1.*\" | join \"address\" \" \" }}", "10.1.2.3"),
    ("{{ GetAllInterfaces | exclude \"type\" \"ipv4\" | join \"name\" \",\" }}", "eth0,pub0"),
    (
      "{{ GetAllInterfaces | include \"rfc\" \"1918\" | sort \"-address\" | limit 2 | join \"address\" \" \" }}",
      "192.168.7.9 172.17.0.1"
    ),
    ("{{ GetAllInterfaces | sort \"name\" | unique \"name\" | offset 1 | join \"name\" \" \" }}", "eth0 eth1 lo pub0"),
    ("{{ GetAllInterfaces | sort \"name\" | unique \"name\" | offset -2 | join \"name\" \" \" }}", "lo pub0"),
    ("{{ GetDefaultInterfaces | include \"type\" \"IPv4\" | attr \"network\" }}", "10.1.2.0"),
    ("{{- GetPrivateIP }} {{ GetInterfaceIP `eth1` -}} ", "10.1.2.3 192.168.7.9"),
    ("{{ GetPrivateIP -}} :8300", "10.1.2.3:8300"),
    (
      "{{ GetAllInterfaces | include \"network\" \"8.8.0.0/16|10.0.0.0/8\" | join \"address\" \" \" }}",
      "8.8.4.4 10.1.2.3"
    ),
    ("{{ GetAllInterfaces | include \"rfcs\" \"3927|4291\" | join \"address\" \" \" }}", "fe80::1"),
    ("{{ GetAllInterfaces | include \"flags\" \"down\" | Attr \"name\" }}", "docker0"),
  ])
  func templatesExpandToAddresses(template: String, result: String) throws {
    #expect(try AddressTemplate(interfaces: Self.interfaces).resolve(template) == result)
  }

  @Test(arguments: [
    (#"{{ GetInterfaceIP "^(eth|ens)" }}"#, "192.168.7.9"), (#"{{ GetInterfaceIPs "^eth" }}"#, "192.168.7.9 10.1.2.3"),
    (#"{{ GetInterfaceIPs "lo" }}"#, "127.0.0.1"), (#"{{ "pub" | GetInterfaceIP }}"#, "8.8.4.4"),
    (#"{{ range GetPublicInterfaces }}{{ . | attr "address" }} {{ end }}"#, "8.8.4.4 2a00::5"),
    (#"{{ range $i, $a := GetPublicInterfaces }}{{ if $i }},{{ end }}{{ $a.Attr "type" }}{{ end }}"#, "IPv4,IPv6"),
    (#"{{ range . }}{{ if eq .Name "pub0" }}{{ .SockAddr.NetIP }}{{ break }}{{ end }}{{ end }}"#, "8.8.4.4"),
    (#"{{ with GetInterfaceIP "tun0" }}{{ . }}{{ else }}127.0.0.1{{ end }}"#, "127.0.0.1"),
    (#"{{ or (GetInterfaceIP "tun0") GetPrivateIP }}"#, "10.1.2.3"),
    (#"{{ if eq GetPublicIP "" }}a{{ else if gt (len GetPrivateInterfaces) 1 }}b{{ end }}"#, "b"),
    ("{{ (index GetPrivateInterfaces 1).Name }} {{ (index GetPrivateInterfaces 1).SockAddr }}", "eth1 192.168.7.9/16"),
    (#"{{/* c */}}{{ $ip := GetPrivateIP }}{{ printf "%s:%d" $ip 8301 }}"#, "10.1.2.3:8301"),
    (#"{{ GetAllInterfaces | sort "Type, size" | limit 2 | join "name" " " }}"#, "lo eth1"),
    (#"{{ GetAllInterfaces | include "flags" "loopback|forwardable" | limit 2 | join "name" " " }}"#, "lo eth1"),
    (#"{{ GetAllInterfaces | include "address" "/16$" | join "name" " " }}"#, "eth1 docker0"),
    ("{{ GetPublicInterfaces }}", "8.8.4.4 2a00::5"),
  ])
  func templatesHaveTheWholeLanguage(template: String, result: String) throws {
    #expect(try AddressTemplate(interfaces: Self.interfaces).resolve(template) == result)
  }

  @Test func nameOfAnInterfaceDoesNotMatchLongerNames() throws {
    let flags = ["up", "forwardable"]
    let template = AddressTemplate(interfaces: [
      .make("eth10", "10.0.0.1", 8, flags), .make("eth1", "10.1.0.1", 24, flags),
    ])
    #expect(try template.resolve(#"{{ GetInterfaceIPs "eth1" }}"#) == "10.1.0.1")
  }

  @Test(arguments: ["client_addr", "advertise_addr", "serf_lan"])
  func templateWithoutAnAddressGetsOneWarning(option: String) throws {
    let warnings = try load(#"\#(option) = "{{ GetInterfaceIP `tun0` }}""#).warnings
    #expect(
      warnings.count { $0.hasPrefix("\(option): the template {{ GetInterfaceIP `tun0` }} yields no address") } == 1)
  }

  @Test func mistakeInTheBindAddressIsNamed() {
    let error = #expect(throws: ConfigurationError.self) { try load(#"bind_addr = "{{ GetPrivateIp }}""#) }
    #expect(error?.description.contains(#""GetPrivateIp" is not supported"#) == true)
  }

  /// The first ones are from the documentation of go-sockaddr.
  @Test(arguments: [
    ("127.255.255.255", 8, "address", "+1", "128.0.0.0/8"), ("127.0.0.1", 8, "network", "-1", "127.255.255.255/8"),
    ("192.168.10.20", 24, "mask", "16", "192.168.0.0/16"), ("192.168.10.20", 24, "mask", "28", "192.168.10.16/24"),
    ("10.1.2.3", 24, "address", "+256", "10.1.3.3/24"), ("10.1.2.3", 24, "address", "-4", "10.1.1.255/24"),
    ("0.0.0.0", 8, "address", "-1", "255.255.255.255/8"), ("10.1.2.3", 24, "network", "+2", "10.1.2.2/24"),
    ("10.1.2.3", 24, "network", "+258", "10.1.2.2/24"), ("10.1.2.3", 32, "network", "+1", "10.1.2.3"),
    ("2001:db8::ffff:ffff", 64, "address", "+1", "2001:db8::1:0:0/64"),
    ("::", 64, "network", "-1", "::ffff:ffff:ffff:ffff/64"),
    ("::", 8, "address", "-9223372036854775808", "ffff:ffff:ffff:ffff:8000::/8"),
  ])
  func templatesCalculate(address: String, length: Int, attribute: String, value: String, result: String) throws {
    let template = AddressTemplate(interfaces: [.make("eth0", address, length, ["up"])])
    let text = "{{ GetAllInterfaces | math \"\(attribute)\" \"\(value)\" | attr \"string\" }}"
    #expect(try template.resolve(text) == result)
  }

  /// The values for 127.0.0.2 are those that the documentation of go-sockaddr shows.
  @Test(arguments: [
    (
      "127.0.0.2", 8,
      [
        "type": "IPv4", "string": "127.0.0.2/8", "host": "127.0.0.2", "address": "127.0.0.2", "port": "0",
        "netmask": "255.0.0.0", "network": "127.0.0.0", "mask_bits": "8",
        "binary": "01111111000000000000000000000010", "hex": "7f000002", "first_usable": "127.0.0.1",
        "last_usable": "127.255.255.254", "octets": "127 0 0 2", "size": "16777216", "broadcast": "127.255.255.255",
        "uint32": "2130706434",
      ]
    ),
    ("10.0.0.1", 32, ["string": "10.0.0.1", "first_usable": "10.0.0.1", "last_usable": "10.0.0.1", "size": "1"]),
    ("10.0.0.1", 31, ["first_usable": "10.0.0.0", "last_usable": "10.0.0.1", "size": "2"]),
    (
      "2001:db8::5", 64,
      [
        "netmask": "ffff:ffff:ffff:ffff::", "size": "18446744073709551616", "uint32": "", "first_usable": "2001:db8::1",
        "uint128": "42540766411282592856903984951653826565", "last_usable": "2001:db8::ffff:ffff:ffff:ffff",
      ]
    ),
    ("::1", 0, ["size": "340282366920938463463374607431768211456", "netmask": "::"]),
  ])
  func templatesSupportAllAttributes(address: String, length: Int, attributes: [String: String]) throws {
    let template = AddressTemplate(interfaces: [.make("eth0", address, length, ["up"])])
    for (name, value) in attributes {
      #expect(try template.resolve("{{ GetAllInterfaces | attr \"\(name)\" }}") == value, "\(name)")
    }
  }

  @Test(arguments: [
    "{{ or GetPublicIp GetPrivateIP }}", "{{ range GetAllInterfaces }}{{ .Address }}{{ end }}",
    "{{ GetInterfaceIP eth1 }}", #"{{ GetAllInterfaces | math "address" +1 }}"#, #"{{ GetInterfaceIP "eth\d" }}"#,
    "{{ GetNothing }}", "{{ GetPrivateIP", "{{ }}", "{{ GetPrivateIP | include \"a\" \"b\" }}",
    "{{ GetAllInterfaces | include \"name\" }}", "{{ GetAllInterfaces | include \"name\" \"(\" }}",
    "{{ GetAllInterfaces | limit \"x\" }}", "{{ GetAllInterfaces | attr \"colour\" }}", "{{ GetInterfaceIP \"a }}",
    "{{ GetAllInterfaces | math \"address\" \"1\" }}", "{{ GetAllInterfaces | math \"mask\" \"129\" }}",
    "{{ GetAllInterfaces | math \"name\" \"+1\" }}", "{{ GetAllInterfaces | math \"mask\" }}",
    "{{ GetAllInterfaces | | attr \"name\" }}", "{{ GetAllInterfaces | include \"network\" \"x\" }}",
  ])
  func invalidTemplatesAreRejected(template: String) {
    #expect(throws: AddressTemplate.Failure.self) {
      try AddressTemplate(interfaces: Self.interfaces).resolve(template)
    }
  }

  @Test func listenersDefaultToTheClientAddress() throws {
    let loaded = try load(
      """
      client_addr = "127.0.0.2 127.0.0.3"
      addresses { http = "unix:///tmp/x.sock 127.0.0.4" }
      ports { https = 8501 grpc = -1 dns = -1 }
      """
    ).configuration.addresses
    #expect(loaded.http.map { $0.shown() } == ["unix:///tmp/x.sock", "tcp://127.0.0.4:8500"])
    #expect(loaded.https.map(\.description) == ["127.0.0.2:8501", "127.0.0.3:8501"])
    #expect(loaded.dns.isEmpty && loaded.grpc.isEmpty)
  }

  @Test func agentBoundToAllAddressesAdvertisesItsOnlyPrivateOne() throws {
    let host = HostEnvironment.fake()
    let one = try load("data_dir = \"/tmp/x\"", complete: true, host: host).configuration.addresses
    #expect(one.advertiseLAN.description == "10.1.2.3" && one.bind.isUnspecified)
    let several = #expect(throws: ConfigurationError.self) {
      try load("data_dir = \"/tmp/x\"", complete: true, host: .fake(interfaces: Self.interfaces))
    }
    #expect(
      several?.description
        == "Multiple private IPv4 addresses found: choose the one that other agents should use with -bind or -advertise"
    )
    let none = #expect(throws: ConfigurationError.self) {
      try load("data_dir = \"/tmp/x\"", complete: true, host: .fake(interfaces: [.loopback]))
    }
    #expect(
      none?.description
        == "No private IPv4 address found: name the one that other agents should use with -bind or -advertise")
  }

  @Test func taggedAddressesNameTheirFamilies() throws {
    let tagged = try load(
      "advertise_addr = \"10.0.0.1\" advertise_addr_ipv6 = \"2001:db8::1\" advertise_addr_wan = \"198.51.100.1\""
    ).configuration.addresses.tagged
    #expect(
      tagged == [
        "lan": "10.0.0.1", "lan_ipv4": "10.0.0.1", "lan_ipv6": "2001:db8::1", "wan": "198.51.100.1",
        "wan_ipv4": "198.51.100.1",
      ])
  }
}
