import Testing

@testable import ProconsulEnrollment

@Suite struct ExtraNamesTests {
  @Test(arguments: [
    ("LB.Example.com", "lb.example.com"), ("*.example.com", "*.example.com"), ("lb", "lb"),
    ("2001:DB8:0::7", "2001:db8::7"), ("::ffff:192.0.2.7", "192.0.2.7"),
  ])
  func aNameHasOneForm(text: String, expected: String) { #expect(ExtraNames.normalized(text) == expected) }

  @Test(arguments: [
    "", "*", "*.com", "a*.example.com", "a.*.com", "a..b", "a.", "a b", "bücher.de", "::", "192.0.2", "a:80",
  ])
  func anythingElseIsRefused(text: String) { #expect(ExtraNames.normalized(text) == nil) }

  @Test(arguments: [
    ("consul", true), ("consul.service.consul", true), ("*.dc1.consul", true), ("web.node.corp.test", true),
    ("server.example.com", true), ("consul.example.com", false), ("notconsul", false), ("other.test", false),
  ])
  func theDomainsAndTheNamesOfServersAreReserved(name: String, isReserved: Bool) {
    #expect((ExtraNames.problem(forClient: name, domains: ["consul.", "Corp.test", ""]) != nil) == isReserved)
  }

  @Test(arguments: [
    ("a.b.c", "a.b.c", true), ("*.b.c", "a.b.c", true), ("a.b.c", "*.b.c", true), ("*.b.c", "*.b.c", true),
    ("x.b.c", "a.b.c", false), ("*.b.c", "b.c", false), ("*.b.c", "x.a.b.c", false),
  ])
  func aWildcardCoversOneLabel(one: String, other: String, overlap: Bool) {
    #expect(ExtraNames.overlap(one, other) == overlap)
  }
}
