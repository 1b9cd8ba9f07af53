/// A string that must not leak: descriptions, debug output and string interpolation never show its content. Comparison
/// takes constant time.
///
/// MessagePack and JSON do contain the value, so a record must be redacted (`Secret.hidden`) before it is returned to a
/// caller without the permission to see it.
public struct Secret: Sendable, FieldValue {
  /// The placeholder for readers without the permission.
  public static let hidden = Secret("<hidden>")

  private let text: String

  public init(_ text: String = "") { self.text = text }

  /// The secret itself. Only for returning it to its owner, storing it, or presenting it as a credential.
  public var revealed: String { text }

  public var isEmpty: Bool { text.isEmpty }

  public static func == (a: Secret, b: Secret) -> Bool {
    var difference: UInt8 = 0
    let count = a.text.utf8.count
    guard count == b.text.utf8.count else { return false }
    let same: Void? = a.text.utf8.withContiguousStorageIfAvailable { left in
      b.text.utf8.withContiguousStorageIfAvailable { right in
        for index in 0..<count { difference |= left[index] ^ right[index] }
      }
    }.flatMap { $0 }
    if same == nil { for (left, right) in zip(a.text.utf8, b.text.utf8) { difference |= left ^ right } }
    return difference == 0
  }
}

extension Secret: Hashable {
  public func hash(into hasher: inout Hasher) { hasher.combine(text) }
}

extension Secret: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
  public var description: String { text.isEmpty ? "" : "<secret>" }
  public var debugDescription: String { description }
  public var customMirror: Mirror { Mirror(self, children: [:]) }
}

extension Secret {
  public var isEmptyValue: Bool { text.isEmpty }
  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { writer.string(text) }
  public func encode(_ writer: inout MessagePackWriter) { writer.string(text) }
  public init(from reader: inout MessagePackReader) throws(MessagePackError) { self.init(try reader.string()) }
  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    self.init(try String(from: value, context))
  }
  /// Filters cannot be used to guess it.
  public var selected: Selected { .absent }
  public static var shape: Shape { .hidden }
}
