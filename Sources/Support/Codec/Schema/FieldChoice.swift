/// An enumeration as a field of a record, encoded as its raw string. The first case is the zero value.
public protocol FieldChoice: FieldValue, RawRepresentable<String>, CaseIterable {}

extension FieldChoice {
  public var isEmptyValue: Bool { self == Self.allCases.first }
  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { writer.string(rawValue) }
  public func encode(_ writer: inout MessagePackWriter) { writer.string(rawValue) }

  public init(from reader: inout MessagePackReader) throws(MessagePackError) {
    guard let value = Self(rawValue: try reader.string()) else { throw reader.mismatch(Self.names) }
    self = value
  }

  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    guard let choice = try Self(rawValue: String(from: value, context)) else {
      throw context.mismatch(value, expected: Self.names)
    }
    self = choice
  }

  public var selected: Selected { .string(rawValue) }
  public static var shape: Shape { .string }

  private static var names: String { "one of " + allCases.map(\.rawValue.goQuoted).joined(separator: ", ") }
}
