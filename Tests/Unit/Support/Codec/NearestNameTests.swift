import Testing

@testable import ProconsulCodec

@Test(
  arguments: [
    ("gett", "get"), ("ptu", "put"), ("recurs", "recurse"), ("HTTP_ADDR", "http-addr"), ("datacentre", "datacenter"),
    ("data", "datacenter"), ("bogus", nil), ("ge", nil), ("", nil), ("get", nil),
  ] as [(String, String?)])
func aMistypedNameLeadsToTheNearestOne(typed: String, meant: String?) {
  #expect(typed.nearest(among: ["get", "put", "recurse", "http-addr", "datacenter"]) == meant)
}
