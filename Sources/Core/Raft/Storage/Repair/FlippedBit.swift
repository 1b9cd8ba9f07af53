// A crash and a bad disk can both leave an invalid record at the end of the log. A crash leaves zeros where its write did not
// arrive, so a record that is wrong in exactly one bit was written completely, and may have been acknowledged.

extension LogRecord {
  /// The unit in which a disk writes.
  private static let sectorBytes = 512

  /// Whether the invalid record at `position` would be valid with one other bit, which no torn write explains.
  static func hasFlippedBit(_ bytes: UnsafeRawBufferPointer, at position: Int, batchEnd: Int, salt: UInt64) -> Bool {
    let end = min(batchEnd, bytes.count)
    guard end - position >= headerBytes else { return false }
    var record = Array(bytes[position..<end])
    func isValid(flipping bit: Int) -> Bool {
      record[bit / 8] ^= 1 << UInt8(bit % 8)
      defer { record[bit / 8] ^= 1 << UInt8(bit % 8) }
      return record.withUnsafeBytes { parse($0, at: 0, origin: position, salt: salt) } != nil
    }
    // The length and the checksum are tried; for the rest, the checksum tells the place.
    let suspects = Array(0..<64) + [suspectBit(in: bytes, at: position, end: end, salt: salt)].compactMap { $0 }
    guard let bit = suspects.first(where: isValid) else { return false }
    let flipped = position + bit / 8
    return bytes[flipped..<min(end, (flipped / sectorBytes + 1) * sectorBytes)].contains { $0 != 0 }
  }

  private static func suspectBit(in bytes: UnsafeRawBufferPointer, at position: Int, end: Int, salt: UInt64) -> Int? {
    let length = Int(bytes.littleEndian(at: position, as: UInt32.self))
    guard length >= headerBytes, length <= end - position else { return nil }
    let record = UnsafeRawBufferPointer(rebasing: bytes[position..<position + length])
    // In a long record, some bit explains the checksum of a torn write by chance.
    let sectors = stride(
      from: (position / sectorBytes + 1) * sectorBytes, to: position + length - sectorBytes, by: sectorBytes)
    if length > 4096, sectors.contains(where: { bytes[$0..<$0 + sectorBytes].allSatisfy { $0 == 0 } }) { return nil }
    let difference = checksum(record, salt: salt, offset: position) ^ record.littleEndian(at: 4, as: UInt32.self)
    return CRC32C.distance(ofBitThatCauses: difference, within: (length - 8) * 8).map { length * 8 - $0 }
  }
}
