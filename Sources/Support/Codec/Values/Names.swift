extension String {
  /// The case-folded form, used in comparisons, keys and index names.
  public var folded: String {
    utf8.withContiguousStorageIfAvailable { bytes in
      if bytes.contains(where: { $0 >= 0x80 }) { return lowercased() }
      guard bytes.contains(where: \.isASCIIUppercase) else { return self }
      // `lowercased` would look up the Unicode properties of each letter.
      return String(unsafeUninitializedCapacity: bytes.count) { folded in
        for place in bytes.indices { folded[place] = bytes[place].asciiLowercased }
        return bytes.count
      }
    } ?? lowercased()
  }

  /// Whether two names are the same without regard to case.
  public func isSameName(as other: String) -> Bool {
    let isSameInASCII = withWireBytes { own in other.withWireBytes { Self.isSameInASCII(own, $0) } }
    return isSameInASCII ?? (self == other || folded == other.folded)
  }

  /// Compares without building strings. Nil if a character outside ASCII could change the result.
  private static func isSameInASCII(_ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer) -> Bool? {
    guard first.reduce(0, |) | second.reduce(0, |) < 0x80 else { return nil }
    return first.count == second.count
      && first.indices.allSatisfy { first[$0].asciiLowercased == second[$0].asciiLowercased }
  }
}
