/// CRC-32C (Castagnoli; RFC 3720, section 12.1), eight bytes per step ("slicing by 8").
package struct CRC32C: Sendable {
  private var state: UInt32 = .max

  init() {}

  var value: UInt32 { ~state }

  package static func of(_ bytes: UnsafeRawBufferPointer) -> UInt32 {
    var sum = CRC32C()
    sum.update(bytes)
    return sum.value
  }

  mutating func update(_ bytes: UnsafeRawBufferPointer) {
    var crc = state
    Self.tables.withUnsafeBufferPointer { table in
      var offset = 0
      let count = bytes.count
      while offset + 8 <= count {
        let word = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)) ^ UInt64(crc)
        @inline(__always) func share(ofByte place: Int) -> UInt32 {
          let byte = UInt8(truncatingIfNeeded: word >> (8 * place))
          return table[256 * (7 - place) + Int(byte)]
        }
        crc = share(ofByte: 0) ^ share(ofByte: 1) ^ share(ofByte: 2) ^ share(ofByte: 3)
        crc ^= share(ofByte: 4) ^ share(ofByte: 5) ^ share(ofByte: 6) ^ share(ofByte: 7)
        offset += 8
      }
      while offset < count {
        crc = table[Int((crc ^ UInt32(bytes[offset])) & 0xff)] ^ crc >> 8
        offset += 1
      }
    }
    state = crc
  }

  mutating func update(_ value: UInt64) {
    withUnsafeBytes(of: value.littleEndian) { update($0) }
  }

  /// How far from the end of the input a single bit lies whose change alters the checksum in these bits; 1 for the last bit.
  static func distance(ofBitThatCauses difference: UInt32, within bits: Int) -> Int? {
    var effect: UInt32 = 1
    for distance in stride(from: 1, through: bits, by: 1) {
      effect = shifted(effect)
      if effect == difference { return distance }
    }
    return nil
  }

  private static func shifted(_ crc: UInt32) -> UInt32 { crc & 1 == 1 ? crc >> 1 ^ 0x82f6_3b78 : crc >> 1 }

  /// `tables[n × 256 + b]`: effect of byte `b` followed by `n` zero bytes.
  private static let tables: [UInt32] = {
    var tables = [UInt32](repeating: 0, count: 2048)
    for byte in 0..<256 {
      var crc = UInt32(byte)
      for _ in 0..<8 { crc = shifted(crc) }
      tables[byte] = crc
    }
    for position in 256..<2048 {
      let before = tables[position - 256]
      tables[position] = tables[Int(before & 0xff)] ^ before >> 8
    }
    return tables
  }()
}
