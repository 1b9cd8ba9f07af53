import Basics
import ProconsulTestSeed
import Testing

@testable import Model
@testable import ProconsulCodec

@Suite struct InterpolationTests {
  private static func text(_ source: String) throws(Interpolation.Problem) -> String {
    try Interpolation(source).text(
      InterpolationNames(
        variables: ["name.full": "geo-db", "name.suffix": "db"], functions: ["match": { $0 == 1 ? "one" : "" }]))
  }

  @Test(arguments: [
    ("plain", "plain"), ("", ""), ("web-${match(1)}", "web-one"), ("${name.full}/${ name.suffix }", "geo-db/db"),
    ("$${name.full}", "${name.full}"), ("$", "$"), ("a$b", "a$b"), ("${match(2)}", ""), ("${\"a${match(1)}\"}", "aone"),
    ("${1 + 2 * 3}", "7"), ("${(1 + 2) * 3}", "9"), ("${match(2 - 1)}", "one"), ("${-1 + 2}", "1"),
    ("${name.suffix == \"db\" ? \"yes\" : \"no\"}", "yes"), ("${!true || 1 < 2 && 3 >= 4}", "false"), ("${7 % 4}", "3"),
  ])
  func expressionsAreReplacedByWhatTheyStandFor(source: String, expected: String) throws {
    #expect(try Self.text(source) == expected)
  }

  @Test(arguments: [
    ("${x", "parse error at 1:4: expected \"}\" but found end of string"),
    ("${nosuch.thing}", "1:3: unknown variable accessed: nosuch.thing"),
    ("a\n${nosuch(1)}", "2:3: unknown function called: nosuch"),
    ("${match()}", "1:3: match: expected 1 arguments, got 0"), ("${1 / 0}", "1:3: divide by zero"),
    ("${\"a\" + 1}", "1:3: operator + needs numbers, got string and int"),
    ("${9223372036854775807 + 1}", "1:3: number out of range"),
  ])
  func problemsTellWhereTheyAre(source: String, reason: String) {
    let problem = #expect(throws: Interpolation.Problem.self) { try Self.text(source) }
    #expect(problem?.description == reason)
  }

  @Test func nothingNestsWithoutEnd() {
    #expect(throws: Interpolation.Problem.self) {
      try Interpolation("${" + String(repeating: "(", count: 10_000))
    }
    #expect(throws: Interpolation.Problem.self) {
      try Interpolation(String(repeating: "${\"", count: 10_000))
    }
  }

  /// Evaluated by every server as deep as the row is long.
  @Test func rowsOfOperatorsHaveAnEnd() throws {
    func row(_ count: Int) -> String { "${1" + String(repeating: "+1", count: count) + "}" }
    #expect(try Self.text(row(256)) == "257")
    let problem = #expect(throws: Interpolation.Problem.self) { try Self.text(row(30_000)) }
    #expect(problem?.reason == "expression has too many operators")
  }

  @Test func shortTextsDoNotBecomeHuge() {
    let names = InterpolationNames(variables: ["name.full": String(repeating: "n", count: 1 << 16)])
    let problem = #expect(throws: Interpolation.Problem.self) {
      try Interpolation(String(repeating: "${name.full}", count: 5000)).text(names)
    }
    #expect(problem?.reason == "the text becomes longer than 262144 bytes")
  }

  @Test func anyTextIsReadOrRefused() {
    let seed = TestSeed.value
    var random = SeededRandom(seed: seed)
    let parts = [
      "${", "}", "$${", "\"", "(", ")", "match", "name.full", "1", "0.5", "+", "-", "*", "/", "%", "?", ":", "&&", "||",
      "!", "==", "<=", " ", "\\", ",", "é", "true",
    ]
    for _ in 0..<20_000 {
      let source = (0..<Int.random(in: 1...20, using: &random)).map { _ in parts.randomElement(using: &random) ?? "" }
        .joined()
      do {
        _ = try Self.text(source)
      } catch {
        #expect(error.line >= 1 && error.column >= 1, "seed \(seed): \(source)")
      }
    }
  }
}
