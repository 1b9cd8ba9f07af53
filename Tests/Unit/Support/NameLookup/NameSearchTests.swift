import NIOCore
import ProconsulDialing
import Testing

@testable import ProconsulNameLookup

@Suite struct NameSearchTests {
  private static let servers = "nameserver 10.0.0.1\nnameserver 10.0.0.2\n"
  private let ipv4 = addresses("192.0.2.1")
  private let ipv6 = addresses("2001:db8::1")

  /// - Returns: the questions, as `NAME@LAST DIGIT OF THE SERVER`, and the last step.
  private func run(
    _ host: String, _ options: String = "", turn: Int = 0,
    reply: (NameSearch.Question, NameSearch.Family) -> NameSearch.Reply
  ) -> (asked: [String], end: NameSearch.Step) {
    var search = NameSearch(host, ResolverSettings(Array((Self.servers + options).utf8)), turn: turn)
    var (asked, step) = ([String](), search.begin())
    while case .ask(let question) = step {
      asked.append("\(question.name)@\(question.server.suffix(1))")
      for family in question.families { step = search.receive(reply(question, family), for: family) }
    }
    return (asked, step)
  }

  @Test(arguments: [
    ("", ["web@1", "web@2", "web@1", "web@2"]), ("options attempts:1", ["web@1", "web@2"]),
    ("options attempts:1 rotate", ["web@2", "web@1"]),
  ])
  func silentServersAreAskedInTurn(options: String, expected: [String]) {
    let (asked, end) = run("web", options, turn: 1) { _, _ in .failed(.timeout) }
    #expect(asked == expected)
    #expect(end == .failed(.timeout, server: "10.0.0." + expected[expected.count - 1].suffix(1)))
  }

  @Test func aSearchDomainThatFailsOrHasNoAddressIsSkipped() {
    let (asked, end) = run("web", "search broken empty unknown good\noptions attempts:1") { question, family in
      switch question.name {
      case "web.broken": .failed(.serverFailure)
      case "web.empty": .addresses([])
      case "web.good": .addresses(family == .ipv4 ? ipv4 : ipv6)
      default: .noSuchName
      }
    }
    #expect(asked == ["web.broken@1", "web.broken@2", "web.empty@1", "web.unknown@1", "web.good@1"])
    #expect(end == .found(ipv4 + ipv6))
  }

  @Test func theFailureIsThatOfTheNameAsItWasGiven() {
    let unknown = run("web.eu", "search x") { question, _ in question.name == "web.eu" ? .noSuchName : .failed(.timeout)
    }
    #expect(unknown.end == .failed(.noSuchHost, server: "10.0.0.1"))
    let failing = run("web.eu", "search x") { question, _ in
      question.name == "web.eu" ? .failed(.serverFailure) : .noSuchName
    }
    #expect(failing.end == .failed(.serverFailure, server: "10.0.0.2"))
  }

  @Test func aLostReplyForIPv4IsAskedForAgainAndIPv6IsKept() {
    let (asked, end) = run("web") { question, family in
      family == .ipv6 ? .addresses(ipv6) : question.server == "10.0.0.1" ? .failed(.timeout) : .addresses(ipv4)
    }
    #expect(asked == ["web@1", "web@2"] && end == .found(ipv4 + ipv6))
  }

  @Test func theReplyForIPv6IsAwaitedInFullOnlyIfItIsTheLastHope() {
    func step(after reply: NameSearch.Reply, for family: NameSearch.Family) -> NameSearch.Step {
      var search = NameSearch("web", ResolverSettings([]))
      _ = search.begin()
      return search.receive(reply, for: family)
    }
    #expect(step(after: .addresses(ipv4), for: .ipv4) == .waitBriefly)
    #expect(step(after: .noSuchName, for: .ipv4) == .waitBriefly)
    #expect(step(after: .addresses([]), for: .ipv4) == .wait)
    #expect(step(after: .addresses(ipv6), for: .ipv6) == .wait)
  }

  @Test func aMalformedNameIsNotSent() {
    let (asked, end) = run("a..b") { _, _ in .addresses(ipv4) }
    #expect(asked.isEmpty && end == .failed(.noSuchHost, server: nil))
  }
}
