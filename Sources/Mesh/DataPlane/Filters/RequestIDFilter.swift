import Basics

/// Gives a request an `x-request-id` unless it has one.
struct RequestIDFilter: HTTPFilter {
  let worker: Worker

  func apply(to request: Head, context: inout FilterContext) -> FilterStatus {
    if request.headers["x-request-id"] == nil { request.headers.add("x-request-id", Self.uuid(using: &worker.random)) }
    return .next
  }

  /// A version 4 UUID.
  private static func uuid(using random: inout SeededRandom) -> String {
    var bits = UInt128(random.next()) << 64 | UInt128(random.next())
    return String(unsafeUninitializedCapacity: 36) { characters in
      for index in 0..<36 {
        let digit = UInt8(truncatingIfNeeded: bits) & 15
        switch index {
        case 8, 13, 18, 23: characters[index] = UInt8(ascii: "-")
        case 14: characters[index] = UInt8(ascii: "4")
        default:
          let isVariant = index == 19
          characters[index] = Hexadecimal.digit(isVariant ? 8 | digit & 3 : digit)
          bits >>= 4
        }
      }
      return 36
    }
  }
}
