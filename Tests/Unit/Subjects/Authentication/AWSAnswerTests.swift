import Model
import ProconsulTestSeed
import Testing

@testable import ProconsulAWS
@testable import ProconsulAuthentication
@testable import ProconsulOutbound
@testable import ProconsulXML

/// Responses of AWS, in various forms of XML.
@Suite struct AWSAnswerTests {
  private static func tags(_ members: String) throws -> StringMap {
    let text =
      "<?xml version=\"1.0\"?>\n<GetRoleResponse xmlns=\"https://iam.amazonaws.com/doc/2010-05-08/\"><GetRoleResult><Role>"
      + "<Path>/</Path><Arn>arn:aws:iam::1:role/r</Arn><RoleId>AROA1</RoleId>\(members)</Role></GetRoleResult>"
      + "<ResponseMetadata><RequestId>x</RequestId></ResponseMetadata></GetRoleResponse>\n"
    return try AWSEntity(xml: Array(text.utf8)).tags
  }

  @Test(
    arguments: [
      ("", [:]), ("<Tags/>", [:]), ("<Tags></Tags>", [:]),
      (
        "<Tags><member><Key>note</Key><Value/></member><member><Key>service</Key><Value>web</Value></member></Tags>",
        ["note": "", "service": "web"]
      ),
      (
        "<Tags><member><Key>note</Key></member><member><Value>billing</Value><Key>service</Key></member></Tags>",
        ["note": "", "service": "billing"]
      ),
      ("<Tags><member><Value>lost</Value></member><member><Key>a</Key><Value>b</Value></member></Tags>", ["a": "b"]),
      (
        "<Tags><member><Key/><Value>x</Value></member><member><Key>a</Key><Value>b</Value></member></Tags>",
        ["": "x", "a": "b"]
      ),
      (
        "<Tags><member><Key>a</Key><Value x=\"y>z\" /></member><member ><Key\n>b</Key ><Value><![CDATA[<c>&amp;]]></Value></member></Tags>",
        ["a": "", "b": "<c>&amp;"]
      ),
      (
        "<Tags><!-- <member><Key>a</Key><Value>no</Value></member> --><member><Key>a<!-- b --></Key><Value>&lt;&#x41;&#66;&amp;lt;</Value></member></Tags>",
        ["a": "<AB&lt;"]
      ),
      (
        "<PermissionsBoundary><Key>a</Key><Value>not a tag</Value></PermissionsBoundary><Tags><member><Key>a</Key><Value><Key>b</Key>c</Value></member></Tags>",
        ["a": "c"]
      ),
      ("<n:Tags><n:member><n:Key>a</n:Key><n:Value> b </n:Value></n:member></n:Tags>", ["a": " b "]),
    ] as [(String, StringMap)])
  func `A value stays with its name`(_ members: String, _ expected: StringMap) throws {
    #expect(try Self.tags(members).entries == expected.entries)
  }

  @Test(arguments: [
    "", "text", "<a>", "<a></b>", "<a/><b/>", "<a/>b", "<a>&b;</a>", "<a>&lt</a>", "<a>&#0;</a>", "<a",
    "<!DOCTYPE a><a/>",
    "<a><!--</a>", "</a>", "< a/>", "<a><![CDATA[</a>", "<a b=\"></a>", "<a>&#xD800;</a>",
  ])
  func `What is no XML is refused`(_ text: String) {
    #expect(throws: XMLError.self) { try XMLElement(xml: Array(text.utf8)) }
  }

  @Test func `Responses are limited in depth and size`() throws {
    func nested(_ depth: Int) -> [UInt8] {
      Array((String(repeating: "<a>", count: depth) + String(repeating: "</a>", count: depth)).utf8)
    }
    #expect(try XMLElement(xml: nested(XMLElement.depthMax)).name == "a")
    #expect(throws: XMLError.self) { try XMLElement(xml: nested(XMLElement.depthMax + 1)) }
    #expect(throws: XMLError.self) {
      try XMLElement(xml: Array(repeating: 32, count: XMLElement.sizeMax + 1))
    }
    #expect(throws: XMLError.self) { try XMLElement(xml: [0x3C, 0x61, 0x3E, 0xFF, 0x3C, 0x2F, 0x61, 0x3E]) }
  }

  @Test func `Damaged responses are parsed or rejected`() {
    let text = Array(
      "<?xml version=\"1.0\"?><a b=\"c>\"><!-- d --><e/>f&#x41;<![CDATA[g]]><h i='j'>k&amp;</h ></a>\n".utf8)
    let seed = TestSeed.value
    var state = seed
    func random(_ below: Int) -> Int {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return Int((state >> 33) % UInt64(below))
    }
    for _ in 0..<5000 {
      var bytes = text
      for _ in 0...random(4) {
        let place = random(bytes.count)
        switch random(3) {
        case 0: bytes[place] = text[random(text.count)]
        case 1 where bytes.count > 1: bytes.remove(at: place)
        default: bytes.insert(text[random(text.count)], at: place)
        }
      }
      guard let read = try? XMLElement(xml: bytes) else { continue }
      #expect(!read.name.isEmpty, "seed \(seed)")
    }
  }

  @Test func `The caller is the one in the result`() throws {
    let text =
      "<GetCallerIdentityResponse><ResponseMetadata><UserId>other</UserId></ResponseMetadata><GetCallerIdentityResult>"
      + "<Arn>arn:aws:iam::1:user/u</Arn><UserId>AIDA1</UserId></GetCallerIdentityResult></GetCallerIdentityResponse>"
    #expect(try AWSCaller(xml: Array(text.utf8)).id == "AIDA1")
    for broken in [
      text.replacing("<UserId>AIDA1</UserId>", with: "<UserId/>"), text.replacing("Result>", with: "Other>"),
    ] {
      #expect(throws: ProviderError.self) { try AWSCaller(xml: Array(broken.utf8)) }
    }
  }
}
