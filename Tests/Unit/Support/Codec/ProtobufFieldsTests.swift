import Testing

@testable import Model
@testable import ProconsulCodec

/// Messages of which only some fields are looked at.
@Suite struct ProtobufFieldsTests {
  private static func message(_ write: (inout ProtobufWriter) -> Void) -> [UInt8] {
    var writer = ProtobufWriter()
    write(&writer)
    return writer.bytes
  }

  private static let bytes = message {
    $0.string(1, "name")
    $0.varint(4, 300)
    $0.fixed64(5, 7)
    $0.message(9) { $0.string(2, "inner") }
    $0.string(20, "later")
  }

  @Test func whatIsNotTouchedStaysAsItIs() throws {
    var fields = try ProtobufFields(Self.bytes)
    #expect(fields.bytes == Self.bytes)
    #expect(try fields.text(1) == "name" && fields.number(4) == 300 && fields.message(9)?.text(2) == "inner")
    #expect(try fields.text(2) == "" && fields.number(3) == 0 && fields.message(6) == nil)
    fields.set(3, "new")
    fields.set(9, "")
    let changed = Self.message {
      $0.string(1, "name")
      $0.string(3, "new")
      $0.varint(4, 300)
      $0.fixed64(5, 7)
      $0.string(20, "later")
    }
    #expect(fields.bytes == changed)
    fields.set(3, "")
    #expect(try fields.text(3) == "")
    #expect(fields.bytes.count == changed.count - 5)
  }

  @Test func aFieldThatComesTwiceHasItsLastValue() throws {
    let twice = Self.message {
      $0.string(1, "a")
      $0.string(1, "b")
    }
    #expect(try ProtobufFields(twice).text(1) == "b")
  }

  @Test func whatIsNoMessageIsRefused() throws {
    #expect(throws: ProtobufError.truncated(offset: 1)) { try ProtobufFields([0x0A]) }
    let fields = try ProtobufFields(Self.bytes)
    #expect(throws: ProtobufError.self) { try fields.text(4) }
    #expect(throws: ProtobufError.self) { try fields.number(1) }
    #expect(throws: ProtobufError.self) { try fields.message(5) }
  }
}
