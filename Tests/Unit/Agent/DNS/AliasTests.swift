import Basics
import Model
import ProconsulTestSeed
import Testing

@testable import ProconsulDNS

@Suite("Nodes and services with a host name as address")
struct AliasTests {
  let resolver: TestResolver

  init() {
    let resolver = TestResolver()
    let catalog = resolver.catalog
    catalog.addNode("google", "www.example.test")
    catalog.addNode("n1", "192.0.2.1")
    catalog.addNode("n2", "google.node.consul")
    catalog.addService("search", on: "google")
    catalog.addService("mixed", on: "n1", port: 1, address: "alias.example.test")
    catalog.addService("inner", on: "n1", port: 2, address: "web.service.consul")
    catalog.addService("web", on: "n1", address: "10.0.0.1")
    catalog.addService("six", on: "n1", address: "2001:db8::6")
    catalog.addService("sixth", on: "n1", address: "six.service.consul")
    catalog.addService("loop", on: "n1", port: 3, address: "loop.service.consul")
    catalog.addService("chain", on: "n2", port: 4)
    catalog.addService("broken", on: "n1", port: 5, address: "no..name")
    catalog.addService("ping", on: "n1", port: 6, address: "pong.service.consul")
    catalog.addService("pong", on: "n1", port: 7, address: "ping.service.consul")
    self.resolver = resolver
  }

  static let inner = Answer(["inner.service.consul. 0 CNAME web.service.consul.", "web.service.consul. 0 A 10.0.0.1"])
  static let search = Answer(["search.service.consul. 0 CNAME www.example.test."])

  @Test(arguments: [
    ("search.service.consul", DNSRecordType.a, search), ("search.service.consul", .cname, search),
    ("search.service.consul", .any, search), ("search.service.consul", .aaaa, search),
    ("search.service.consul", DNSRecordType(rawValue: 65), search),
    ("search.service.consul", .srv, Answer(["search.service.consul. 0 SRV 1 1 80 www.example.test."])),
    ("mixed.service.consul", .a, Answer(["mixed.service.consul. 0 CNAME alias.example.test."])),
    ("mixed.service.consul", .srv, Answer(["mixed.service.consul. 0 SRV 1 1 1 alias.example.test."])),
    ("inner.service.consul", .a, inner), ("inner.service.consul", .any, inner),
    ("inner.service.consul", .aaaa, Answer(["inner.service.consul. 0 CNAME web.service.consul."])),
    ("inner.service.consul", .mx, Answer(["inner.service.consul. 0 CNAME web.service.consul."])),
    (
      "sixth.service.consul", .aaaa,
      Answer(["sixth.service.consul. 0 CNAME six.service.consul.", "six.service.consul. 0 AAAA 2001:db8::6"])
    ),
    ("sixth.service.consul", .a, Answer(["sixth.service.consul. 0 CNAME six.service.consul."])),
    (
      "inner.service.consul", .srv,
      Answer(
        ["inner.service.consul. 0 SRV 1 1 2 web.service.consul."], additional: ["web.service.consul. 0 A 10.0.0.1"])
    ),
    ("loop.service.consul", .a, Answer(["loop.service.consul. 0 A 192.0.2.1"])),
    (
      "loop.service.consul", .srv,
      Answer(
        ["loop.service.consul. 0 SRV 1 1 3 n1.node.dc1.consul."], additional: ["n1.node.dc1.consul. 0 A 192.0.2.1"])
    ),
    (
      "chain.service.consul", .a,
      Answer(["chain.service.consul. 0 CNAME google.node.consul.", "google.node.consul. 0 CNAME www.example.test."])
    ),
    (
      "n2.node.consul", .a,
      Answer(["n2.node.consul. 0 CNAME google.node.consul.", "google.node.consul. 0 CNAME www.example.test."])
    ),
    ("broken.service.consul", .a, .noData()),
  ])
  func names(name: String, type: DNSRecordType, expected: Answer) throws {
    #expect(try resolver.ask(name, type) == expected)
  }

  @Test func circularAliasesTerminate() throws {
    let answer = try resolver.ask("ping.service.consul")?.answer ?? []
    #expect(answer.contains("ping.service.consul. 0 CNAME pong.service.consul."))
    #expect(answer.count <= 3)
  }

  @Test func oneOfSeveralHostNamesIsChosenUnlessAnInstanceHasAnIPAddress() throws {
    var resolver = resolver
    for host in ["a", "b"] { resolver.catalog.addService("two", on: "n1", id: host, address: "\(host).example.test") }
    resolver.catalog.addService("mixed", on: "n1", id: "ip", address: "10.0.0.9")
    var answers: Set<[String]> = []
    for seed: UInt64 in 0..<20 {
      resolver.seed = seed
      answers.insert(try resolver.ask("two.service.consul")?.answer ?? [])
      #expect(try resolver.ask("mixed.service.consul") == Answer(["mixed.service.consul. 0 A 10.0.0.9"]))
    }
    #expect(answers == Set(["a", "b"].map { ["two.service.consul. 0 CNAME \($0).example.test."] }))
  }

  /// RFC 2181, section 10.1.
  @Test func noResponseHasAnotherRecordBesideAnAlias() throws {
    var random = SeededRandom(seed: TestSeed.value)
    let names = ["a", "b", "c"].map { "\($0).service.consul" } + ["x", "y"].map { "\($0).node.consul" }
    let addresses = names + ["A.Service.consul", "one.example.test", "two.example.test", "10.0.0.1", "2001:db8::1"]
    var aliases = 0
    for _ in 0..<100 {
      let resolver = TestResolver(seed: random.next(), transport: .stream)
      for node in ["x", "y"] {
        resolver.catalog.addNode(node, addresses.randomElement(using: &random) ?? "", meta: ["rack": "1"])
      }
      for id in 0..<8 {
        resolver.catalog.addService(
          ["a", "b", "c"][id % 3], on: ["x", "y"][id % 2], id: "\(id)", port: id + 1,
          address: (addresses + [""]).randomElement(using: &random) ?? "")
      }
      for name in names {
        for type in [DNSRecordType.a, .aaaa, .any, .cname, .srv, .txt] {
          let message = try #require(try resolver.resolve(name, type).1)
          for section in [message.answers, message.additionals.filter { $0.type != .txt }] {
            for alias in section where alias.type == .cname {
              aliases += 1
              #expect(section.count { $0.name.isEqual(to: alias.name) } == 1, "\(Answer(message))")
            }
          }
        }
      }
    }
    #expect(aliases > 500)
  }

  @Test func otherNamesAreForwardedToRecursors() throws {
    var resolver = resolver
    resolver.settings.recursors = ["192.0.2.53"]
    #expect(try resolver.resolve("www.example.test").0 == .forward)
    #expect(try resolver.resolve("77.2.0.192.in-addr.arpa", .ptr).0 == .forward)
    #expect(try resolver.resolve("2.0.192.in-addr.arpa", .ptr).0 == .forward)
    let flags: Set<String> = ["AA", "RD", "RA"]
    #expect(
      try resolver.ask("1.2.0.192.in-addr.arpa", .ptr)
        == Answer(["1.2.0.192.in-addr.arpa. 0 PTR n1.node.dc1.consul."], flags: flags))
    #expect(
      try resolver.ask("absent.service.consul") == Answer(authority: [Answer.soa()], code: "NXDOMAIN", flags: flags))
  }

  @Test func aliasesOutsideTheZoneAreResolvedUpstream() throws {
    var resolver = resolver
    resolver.settings.recursors = ["192.0.2.53"]
    let name = try DNSName("www.example.test")
    let question = DNSQuestion(name: name, type: .a)
    for query in ["search.service.consul", "google.node.consul", "chain.service.consul", "n2.node.consul"] {
      #expect(try resolver.resolve(query).0 == .needs([.upstream(question)]))
    }
    let cdn = try DNSName("cdn.example.test")
    resolver.catalog.change {
      $0.upstream[question] = [
        DNSRecord(name: name, type: .cname, ttl: 60, data: .name(cdn)),
        DNSRecord(name: cdn, type: .a, ttl: 60, data: .address(.v4(0xC000_0250))),
        DNSRecord(name: cdn, type: .txt, ttl: 60, data: .text([[65]])),
      ]
    }
    let flags: Set<String> = ["AA", "RD", "RA"]
    #expect(
      try resolver.ask("search.service.consul")
        == Answer(
          [
            "search.service.consul. 0 CNAME www.example.test.", "www.example.test. 0 CNAME cdn.example.test.",
            "cdn.example.test. 0 A 192.0.2.80",
          ], flags: flags))
    #expect(
      try resolver.ask("search.service.consul", .srv)
        == Answer(
          ["search.service.consul. 0 SRV 1 1 80 www.example.test."],
          additional: ["www.example.test. 0 CNAME cdn.example.test.", "cdn.example.test. 0 A 192.0.2.80"], flags: flags)
    )
    #expect(
      try resolver.ask("google.node.consul")
        == Answer(
          [
            "google.node.consul. 0 CNAME www.example.test.", "www.example.test. 60 CNAME cdn.example.test.",
            "cdn.example.test. 60 A 192.0.2.80",
          ], flags: flags))
    let six = DNSQuestion(name: name, type: .aaaa)
    for query in ["search.service.consul", "google.node.consul"] {
      #expect(try resolver.resolve(query, .aaaa).0 == .needs([.upstream(six)]))
    }
    resolver.catalog.change {
      $0.upstream[six] = [DNSRecord(name: name, type: .aaaa, ttl: 60, data: .address(.v6(0x2001_0DB8 << 32, 0x80)))]
      $0.upstream[question] = []
    }
    #expect(
      try resolver.ask("search.service.consul", .aaaa)
        == Answer(
          ["search.service.consul. 0 CNAME www.example.test.", "www.example.test. 0 AAAA 2001:db8::80"], flags: flags))
    #expect(
      try resolver.ask("search.service.consul")
        == Answer(["search.service.consul. 0 CNAME www.example.test."], flags: flags))
  }
}
