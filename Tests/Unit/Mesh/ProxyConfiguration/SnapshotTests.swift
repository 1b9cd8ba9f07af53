import Model
import Testing

@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

@Suite struct SnapshotTests {
  @Test func aChoiceIsWrittenAsItsTextAndLeftOutWhereItSaysNothing() throws {
    var listener = ProxyListener()
    listener.name = "public_listener"
    #expect(!text(listener).contains("Direction"))
    listener.direction = .inbound
    #expect(text(listener).contains(#""Direction":"inbound""#))
    #expect(try ProxyListener(from: Dynamic(json: Array(text(listener).utf8)), DecodingContext()) == listener)
  }

  @Test func anUnknownChoiceIsRefusedWithThoseThatThereAre() throws {
    #expect {
      try ProxyListener(from: ["Direction": "up"], DecodingContext())
    } throws: { "\($0)".contains(#"one of "", "inbound", "outbound""#) }
  }

  private func text(_ value: some Record) -> String {
    var writer = JSONWriter()
    value.encodeJSON(&writer, [])
    return String(decoding: writer.finish(), as: UTF8.self)
  }
}
