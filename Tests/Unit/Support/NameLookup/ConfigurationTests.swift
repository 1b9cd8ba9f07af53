import Basics
import NIOCore
import Testing

@testable import ProconsulNameLookup

func addresses(_ texts: String...) -> [SocketAddress] {
  texts.compactMap { try? SocketAddress(ipAddress: $0, port: 0) }
}

@Suite struct LookupConfigurationTests {
  @Test(arguments: [
    ("search x y", "web", ["web.x", "web.y", "web"]), ("search x y", "web.eu", ["web.eu", "web.eu.x", "web.eu.y"]),
    ("search x\noptions ndots:2", "web.eu", ["web.eu.x", "web.eu"]),
    ("search x\noptions ndots:0", "web", ["web", "web.x"]),
    ("search x", "web.", ["web."]), ("search x\ndomain y", "web", ["web.y", "web"]),
    ("domain y\r\nsearch\tx. # z", "web", ["web.x.", "web"]), ("search .", "web", ["web"]),
    ("", "web", ["web.home.test", "web"]), ("search x", "no name", []),
  ])
  func namesAreCompletedWithTheSearchDomains(text: String, host: String, candidates: [String]) {
    #expect(ResolverSettings(Array(text.utf8), machine: "box.home.test").candidates(for: host) == candidates)
  }

  @Test(arguments: [
    ("", ["127.0.0.1"]), ("nameserver\nnameserver x\n;nameserver 10.0.0.1\nnameserver ::1", ["::1"]),
    ((1...4).map { "nameserver 10.0.0.\($0)\n" }.joined(), ["10.0.0.1", "10.0.0.2", "10.0.0.3"]),
  ])
  func theFirstThreeValidServersCount(text: String, servers: [String]) {
    #expect(ResolverSettings(Array(text.utf8)).servers == servers)
  }

  @Test(arguments: [
    ("", [5, 2, 1]), ("timeout:1 attempts:3 ndots:5", [1, 3, 5]), ("timeout:0 attempts:-1 ndots:-1", [1, 1, 0]),
    ("timeout:99 attempts:99 ndots:99", [30, 5, 15]), ("timeout attempts: ndots:x :", [5, 2, 1]),
  ])
  func optionsStayWithinTheirLimits(options: String, expected: [Int]) {
    let settings = ResolverSettings(Array("options \(options)".utf8))
    #expect([settings.timeoutSeconds, settings.attempts, settings.dotsMin] == expected)
  }

  @Test func theEnvironmentOverridesTheFile() {
    let variables = ["LOCALDOMAIN": "y z", "RES_OPTIONS": "timeout:2 use-vc"]
    let settings = ResolverSettings(Array("search x\noptions timeout:1 edns0".utf8)) { variables[$0] }
    #expect(
      settings.searchDomains == ["y", "z"] && settings.timeoutSeconds == 2 && settings.usesTCP && settings.usesEDNS)
  }

  @Test(arguments: [
    ("DB", addresses("10.0.0.1", "fd00::1")), ("db.example.", addresses("10.0.0.1")), ("db.", nil), ("old", nil),
    ("bad", nil),
  ])
  func theHostsFileGivesTheAddressesOfAllLines(name: String, expected: [SocketAddress]?) {
    let text = "10.0.0.1\tDB.example db # old\n10.0.0.1 db\nfd00::1 db\r\n10.0.0 bad\n10.0.0.2\n"
    #expect(HostsFile(Array(text.utf8))[name] == expected)
  }

  @Test(arguments: [
    ("localhost", true), ("LOCALHOST.", true), ("web.localhost", true), ("localhost.localdomain", true),
    ("notlocalhost", false), ("localhost.example", false),
  ])
  func namesBelowLocalhostAreLoopback(name: String, expected: Bool) { #expect(LocalNames.isLoopback(name) == expected) }

  @Test(arguments: [
    ("2001:db8::1", "2001:db8::2", true), ("2001:db8::1", nil, false), ("2001:db8::1", "fd00::2", false),
    ("2001:db8::1", "fe80::2", false), ("fd00::1", "fd00::2", true), ("::1", "::1", true),
  ])
  func ipv6ComesFirstOnlyWithAFittingSource(target: String, source: String?, isFirst: Bool) {
    let sorted = AddressOrder.sorted(addresses("10.0.0.1", target)) {
      $0.protocol == .inet ? IPAddress("10.0.0.2") : source.flatMap { IPAddress($0) }
    }
    #expect(sorted == (isFirst ? addresses(target, "10.0.0.1") : addresses("10.0.0.1", target)))
  }
}
