import Model

/// The tags of a node: names and values, at most 512 bytes encoded.
package enum Tags {
  package static let countMax = 512
  private static let marker: UInt8 = 0xFF

  package static func encode(_ tags: [String: String]) -> [UInt8] {
    var writer = MessagePackWriter()
    writer.mapHeader(tags.count)
    for (key, value) in tags.sorted(by: { bytewiseLess($0.key, $1.key) }) {
      writer.string(key)
      writer.string(value)
    }
    return [marker] + writer.bytes
  }

  /// Never fails: anything but a map is the value of the tag `role`, as in the first protocol versions.
  package static func decode(_ meta: [UInt8]) -> [String: String] {
    guard meta.first == marker else {
      return meta.isEmpty ? [:] : ["role": String(decoding: meta, as: UTF8.self)]
    }
    return meta.withUnsafeBytes { bytes in
      var reader = MessagePackReader(UnsafeRawBufferPointer(rebasing: bytes.dropFirst()))
      return (try? [String: String](from: &reader)) ?? [:]
    }
  }
}
