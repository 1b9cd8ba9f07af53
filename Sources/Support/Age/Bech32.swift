import ProconsulSystem

/// The text form of keys (BIP 173).
enum Bech32 {
  private static let alphabet = Array("qpzry9x8gf2tvdw0s3jn54khce6mua7l".utf8)
  private static let generator: [UInt32] = [0x3b6a_57b2, 0x2650_8e6d, 0x1ea1_19fa, 0x3d42_33dd, 0x2a14_62b3]
  private static let checksumLength = 6

  /// Decodes a key; nil if it has another prefix, a wrong checksum or mixed case.
  static func decode(_ text: String, prefix: String) -> [UInt8]? {
    guard text.hasPrefix(prefix + "1"), text == text.lowercased() || text == text.uppercased() else { return nil }
    let characters = text.lowercased().utf8.dropFirst(prefix.utf8.count + 1)
    let digits = characters.compactMap { alphabet.firstIndex(of: $0).map(UInt8.init) }
    let name = prefix.lowercased().utf8
    let checked: [UInt8] = name.map { $0 >> 5 } + [0] + name.map { $0 & 31 } + digits
    guard digits.count == characters.count, remainder(of: checked) == 1 else { return nil }
    return bytes(of: digits.dropLast(checksumLength))
  }

  private static func remainder(of digits: [UInt8]) -> UInt32 {
    digits.reduce(1) { value, digit in
      var next = (value & 0x1ff_ffff) << 5 ^ UInt32(digit)
      for (bit, term) in generator.enumerated() where value >> (25 + bit) & 1 == 1 { next ^= term }
      return next
    }
  }

  /// Converts 5-bit digits to bytes; nil unless the remaining bits are valid padding.
  private static func bytes(of digits: ArraySlice<UInt8>) -> [UInt8]? {
    checkInvariant(digits.allSatisfy { $0 < 32 }, "a digit has five bits")
    var bytes: [UInt8] = []
    var pending = 0
    var bits = 0
    for digit in digits {
      pending = pending << 5 | Int(digit)
      bits += 5
      guard bits >= 8 else { continue }
      bits -= 8
      bytes.append(UInt8(pending >> bits))
      pending &= (1 << bits) - 1
    }
    return bits < 5 && pending == 0 ? bytes : nil
  }
}
