import Basics
import NIOCore
import NIOPosix
import ProconsulOutbound
import ProconsulTestIsolation
import Testing

@testable import ProconsulChecks

@Suite(.exclusive) struct AddressTests {
  @Test(
    arguments: [
      ("1.2.3.4:80", "1.2.3.4", 80), ("name:1", "name", 1), ("[::1]:65535", "::1", 65535), (":9", "localhost", 9),
      ("[::1%lo]:1", "::1", 1), ("[fe80::1%lo]:1", "fe80::1%lo", 1),
    ])
  func hostAndPort(text: String, host: String, port: Int) throws {
    #expect(try HostPort(text) == HostPort(host: host, port: port))
  }

  @Test(
    arguments: [
      ("1.2.3.4", "address 1.2.3.4: missing port in address"), ("", "address : missing port in address"),
      ("::1:80", "address ::1:80: too many colons in address"), ("h:99999", "address h:99999: invalid port"),
      ("h:", "address h:: invalid port"),
      ("[::1]", "address [::1]: missing port in address"), ("[::1:80", "address [::1:80: missing ']' in address"),
      ("a]b:80", "address a]b:80: unexpected '[' or ']' in address"),
    ])
  func malformedAddressesSayWhy(text: String, reason: String) {
    #expect(throws: NetworkFailure(reason)) { try HostPort(text) }
  }

  @Test(
    arguments: [
      ("http://h", "h", 80, "h", "/"), ("https://h/a?b=c#d", "h", 443, "h", "/a?b=c"),
      ("HTTP://h:8080?x", "h", 8080, "h:8080", "/?x"), ("http://[::1]:1/x", "::1", 1, "[::1]:1", "/x"),
      ("http://[::1]/x", "::1", 80, "[::1]", "/x"), ("http://u:p%40@h:5/", "h", 5, "h:5", "/"),
      ("http://h:/x", "h", 80, "h", "/x"), ("http://::1:2/", "::1", 2, "::1:2", "/"),
      ("http://[fe80::1%25lo]/", "fe80::1%lo", 80, "[fe80::1]", "/"),
      ("http://h/a|{b}%2F?c|{d} <", "h", 80, "h", "/a%7C%7Bb%7D%2F?c|{d}%20%3C"),
      ("http://h/a b\"é", "h", 80, "h", "/a%20b%22%C3%A9"),
    ])
  func urls(text: String, host: String, port: Int, authority: String, target: String) throws {
    let url = try WebAddress(ofCheck: text)
    #expect(try url.hostPort == HostPort(host: host, port: port))
    #expect(url.hostField == authority)
    #expect(url.requestTarget == target)
    #expect(url.isSecure == text.lowercased().hasPrefix("https"))
  }

  @Test func credentialsAreDecoded() throws {
    #expect(try WebAddress(ofCheck: "http://u:p%40w@h/").credentials == Array("u:p@w".utf8))
    #expect(try WebAddress(ofCheck: "http://%FF@h/").credentials == [0xff, 0x3a])
    #expect(try WebAddress(ofCheck: "http://h/@x").credentials == nil)
  }

  @Test(
    arguments: [
      ("ftp://h/", "unsupported protocol scheme \"ftp\""),
      ("h/x", "unsupported protocol scheme \"\"; begin the URL with http:// or https://"),
      ("http://[::1:80/", "address [::1:80: missing ']' in address"),
      ("http://h:http/", "address h:http: invalid port"), ("http:///x", "http: no Host in request URL"),
      ("http://h/\r\nX: y", "parse \"http://h/\\r\\nX: y\": net/url: invalid control character in URL"),
      ("http://a b/", "parse \"http://a b/\": invalid character in host name"),
    ])
  func malformedURLsSayWhy(text: String, reason: String) {
    #expect(throws: NetworkFailure(reason)) { try WebAddress(ofCheck: text) }
  }

  @Test(
    arguments: [
      ("db", "tcp", 5432), ("DataBase", "tcp", 5432), ("db", "udp", 7), ("http", "tcp", 8080), ("https", "tcp", 443),
      ("https", "udp", nil), ("old", "tcp", nil), ("huge", "tcp", nil), ("5432/tcp", "tcp", nil),
    ] as [(String, String, Int?)])
  func portsAreFoundByNameOrAlias(name: String, network: String, port: Int?) {
    let file = "# old 1/tcp\ndb 7/udp\ndb\t5432/tcp database # old\nhuge 70000/tcp\nalone\nhttp 8080/tcp\r\n"
    #expect(PortNames.port(name, network, in: Array(file.utf8)) == port)
  }

  @Test func aPortMayBeAName() async throws {
    func resolve(_ text: String) async throws -> HostPort {
      try await HostPort.resolvingPort(of: text, "tcp", on: group.next()).get()
    }
    #expect(try await resolve("h:ssh") == HostPort(host: "h", port: 22))
    await #expect(throws: NetworkFailure("dial tcp: lookup tcp/nonsense: unknown port")) {
      try await resolve("h:nonsense")
    }
    await #expect(throws: NetworkFailure("dial tcp: address h:-1: invalid port")) { try await resolve("h:-1") }
  }

  @Test func anyTextIsTakenOrRefused() {
    let letters = Array("htps:/@[]?#%.\\ \r\n\u{0}é1-")
    for seed in UInt64(1)...3000 {
      var random = SeededRandom(seed: seed)
      let length = Int.random(in: 0...14, using: &random)
      let text = String((0..<length).compactMap { _ in letters.randomElement(using: &random) })
      _ = try? HostPort(text)
      guard let url = try? WebAddress(ofCheck: "http://" + text) else { continue }
      #expect(url.requestTarget.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f }, "seed \(seed)")
      #expect(url.hostField.utf8.allSatisfy { $0 > 0x20 }, "seed \(seed)")
      _ = url.following(text)
    }
  }
}
