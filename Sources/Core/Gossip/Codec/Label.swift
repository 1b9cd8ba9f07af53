/// A name at the start of every packet and stream that separates pools on the same network.
enum Label {
  static let countMax = 255

  static func header(_ label: String) -> [UInt8] {
    label.isEmpty ? [] : [MessageType.hasLabel.rawValue, UInt8(clamping: label.utf8.count)] + label.utf8
  }

  /// Removes the label.
  ///
  /// - Throws: `emptyLabel`, `truncated`.
  static func split(
    _ bytes: UnsafeRawBufferPointer
  ) throws(GossipError) -> (label: [UInt8], rest: UnsafeRawBufferPointer) {
    guard bytes.first == MessageType.hasLabel.rawValue else { return ([], bytes) }
    guard bytes.count >= 2 else { throw .truncated(part: "label") }
    let count = Int(bytes[1])
    guard count > 0 else { throw .emptyLabel }
    guard bytes.count >= 2 + count else { throw .truncated(part: "label") }
    return (Array(bytes[2..<2 + count]), UnsafeRawBufferPointer(rebasing: bytes[(2 + count)...]))
  }
}
