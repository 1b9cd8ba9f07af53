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
  public func isSameName(as other: String) -> Bool { self == other || folded == other.folded }
}
