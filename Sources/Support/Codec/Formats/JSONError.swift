/// Why input is not valid JSON.
public enum JSONError: Error, Equatable, CustomStringConvertible {
  case unexpectedEnd
  /// An unexpected character. `context` describes its position as Go's decoder does.
  case invalidCharacter(UInt8, context: String, offset: Int)
  case tooDeep(limit: Int)
  case tooManyValues(limit: Int)
  /// Beyond the range of a 64-bit floating-point number.
  case outOfRange(number: String)

  public var description: String {
    switch self {
    case .unexpectedEnd: "unexpected end of JSON input"
    case .invalidCharacter(let byte, let context, _): "invalid character \(Self.quoted(byte)) \(context)"
    case .tooDeep(let limit): "exceeded max depth (\(limit))"
    case .tooManyValues(let limit): "exceeded max number of values (\(limit))"
    case .outOfRange(let number): "json: cannot unmarshal number \(number) into Go value of type float64"
    }
  }

  /// The description, with the line number if `text` has several lines.
  public func description(in text: [UInt8]) -> String {
    guard text.dropLast().contains(UInt8(ascii: "\n")) else { return description }
    let offset: Int
    switch self {
    case .invalidCharacter(_, _, let place): offset = place
    case .unexpectedEnd: offset = text.count - 1
    case .tooDeep, .tooManyValues, .outOfRange: return description
    }
    return "\(description) (line \(text.prefix(offset).count { $0 == UInt8(ascii: "\n") } + 1))"
  }

  private static func quoted(_ byte: UInt8) -> String {
    switch byte {
    case UInt8(ascii: "'"): return "'\\''"
    case UInt8(ascii: "\""): return "'\"'"
    case 0x0A: return "'\\n'"
    case 0x0D: return "'\\r'"
    case 0x09: return "'\\t'"
    case 0x20..<0x7F: return "'\(Character(UnicodeScalar(byte)))'"
    default: return "'\\x\(String(byte, radix: 16).leftPadded(to: 2))'"
    }
  }
}
