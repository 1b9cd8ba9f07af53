import ProconsulSystem

/// Opaque bytes, base64 in JSON. Input may also be a list of numbers, which Go accepts and some JSON libraries write.
public struct Bytes: Sendable, Hashable, FieldValue {
  public var bytes: [UInt8]

  public init(_ bytes: [UInt8] = []) { self.bytes = bytes }

  public var count: Int { bytes.count }
  public var isEmptyValue: Bool { bytes.isEmpty }

  /// Compares with `memcmp`, since `Array` would compare one byte at a time.
  public static func == (a: Bytes, b: Bytes) -> Bool {
    a.count == b.count && Platform.areEqual(a.bytes, b.bytes, count: a.count)
  }

  /// Empty bytes are `null`: Consul keeps them as nil (wire/messagepack.md, "Structs").
  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) {
    if bytes.isEmpty { return writer.null() }
    bytes.withUnsafeBytes { writer.base64($0) }
  }
  public func encode(_ writer: inout MessagePackWriter) {
    if bytes.isEmpty { writer.null() } else { writer.binary(bytes) }
  }
  public init(from reader: inout MessagePackReader) throws(MessagePackError) { bytes = try reader.binary() }
  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    switch value {
    case .string(let text):
      switch Base64.decode(text) {
      case .success(let decoded): bytes = decoded
      case .failure(let error): throw .invalid(path: context.path, reason: error.description)
      }
    case .array: bytes = try [UInt8](from: value, context)
    case .null: bytes = []
    default: throw context.mismatch(value, expected: "[]uint8")
    }
  }
  public var selected: Selected { .string(String(decoding: bytes, as: UTF8.self)) }
  public static var shape: Shape { .hidden }
}

/// Base64 with the standard alphabet and padding (RFC 4648 section 4).
public enum Base64 {
  /// The position of invalid base64 input.
  public struct InvalidText: Error, Equatable, CustomStringConvertible {
    public let offset: Int
    public var description: String { "illegal base64 data at input byte \(offset)" }
  }

  private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

  /// The two base64 characters for each 12-bit value.
  private static let pairs = alphabet.flatMap { first in alphabet.map { (UInt16(first) << 8 | UInt16($0)).bigEndian } }
  private static let values = table(of: alphabet)
  private static let urlValues = table(of: alphabet.dropLast(2) + "-_".utf8)

  /// The value of each byte in an alphabet; 0xFF for the others.
  private static func table(of alphabet: [UInt8]) -> [UInt8] {
    (0...255).map { UInt8(alphabet.firstIndex(of: $0) ?? 0xFF) }
  }

  /// Encodes `bytes` into `out`, which must hold four bytes per three of input, and returns the length.
  static func encode(_ bytes: UnsafeRawBufferPointer, into out: UnsafeMutablePointer<UInt8>) -> Int {
    pairs.withUnsafeBufferPointer { pairs in
      var next = out
      @inline(__always) func write(_ first: UInt8, _ second: UInt8, _ third: UInt8) {
        let group = Int(first) << 16 | Int(second) << 8 | Int(third)
        UnsafeMutableRawPointer(next).storeBytes(of: pairs[group >> 12], as: UInt16.self)
        UnsafeMutableRawPointer(next + 2).storeBytes(of: pairs[group & 0xFFF], as: UInt16.self)
        next += 4
      }
      let (groups, rest) = bytes.count.quotientAndRemainder(dividingBy: 3)
      for group in 0..<groups { write(bytes[3 &* group], bytes[3 &* group &+ 1], bytes[3 &* group &+ 2]) }
      if rest > 0 {
        write(bytes[3 * groups], rest > 1 ? bytes[3 * groups + 1] : 0, 0)
        (next - (3 - rest)).update(repeating: UInt8(ascii: "="), count: 3 - rest)
      }
      return next - out
    }
  }

  public static func encode(_ bytes: [UInt8]) -> String {
    let size = (bytes.count + 2) / 3 * 4
    return String(unsafeUninitializedCapacity: size) { out in
      guard let base = out.baseAddress else { return 0 }
      return bytes.withUnsafeBytes { encode($0, into: base) }
    }
  }

  /// Line breaks are skipped; anything else outside the alphabet is refused.
  public static func decode(_ text: String) -> Result<[UInt8], InvalidText> {
    var text = text
    return text.withUTF8 { decode($0, isURLSafe: false) }
  }

  /// Like `decode`, but the padding may be missing.
  package static func decode(unpadded text: String) -> [UInt8]? {
    try? decode(text + String(repeating: "=", count: -text.utf8.count & 3)).get()
  }

  /// - Parameter isURLSafe: selects the alphabet of section 5, and allows neither padding nor line breaks.
  package static func decode(_ text: UnsafeBufferPointer<UInt8>, isURLSafe: Bool) -> Result<[UInt8], InvalidText> {
    var outcome: InvalidText?
    let decoded = [UInt8](unsafeUninitializedCapacity: text.count / 4 * 3 + 2) { out, count in
      outcome = (isURLSafe ? urlValues : values).withUnsafeBufferPointer {
        decode(text, by: $0, isStrict: isURLSafe, into: out, count: &count)
      }
    }
    return outcome.map { .failure($0) } ?? .success(decoded)
  }

  private static func decode(
    _ text: UnsafeBufferPointer<UInt8>, by values: UnsafeBufferPointer<UInt8>, isStrict: Bool,
    into out: UnsafeMutableBufferPointer<UInt8>, count: inout Int
  ) -> InvalidText? {
    func append(_ bits: UInt32) {
      out[count] = UInt8(truncatingIfNeeded: bits)
      count += 1
    }
    var group: UInt32 = 0
    var digits = 0
    var padding = 0
    for (offset, byte) in text.enumerated() {
      let value = values[Int(byte)]
      guard value != 0xFF, padding == 0 else {
        if !isStrict, byte == 0x0A || byte == 0x0D { continue }
        guard !isStrict, byte == UInt8(ascii: "="), digits % 4 + padding >= 2, padding < 2 else {
          return InvalidText(offset: offset)
        }
        padding += 1
        continue
      }
      group = group << 6 | UInt32(value)
      digits += 1
      if digits & 3 == 0 {
        append(group >> 16)
        append(group >> 8)
        append(group)
      }
    }
    guard isStrict ? digits % 4 != 1 : (digits + padding) % 4 == 0 else {
      // As in Consul, an incomplete group without padding is reported at its start.
      return InvalidText(offset: text.count - (padding == 0 ? digits % 4 : 0))
    }
    switch digits % 4 {
    case 2: append(group >> 4)
    case 3:
      append(group >> 10)
      append(group >> 2)
    default: break
    }
    return nil
  }
}
