import ProconsulSystem
import Model

/// A config entry with its private keys removed, for the history and for previews.
///
/// Besides the key field of an `inline-certificate`, users put keys into its certificate field and into custom Envoy
/// configuration. Every string in the entry is therefore searched for PEM blocks.
struct RedactedEntry {
  private static let label = Array("PRIVATE KEY-----".utf8)
  private static let dash = UInt8(ascii: "-")

  private(set) var entry: ConfigEntry
  private(set) var lacksKey = false
  /// In bytes.
  let encodedSize: Int

  init(_ original: ConfigEntry) {
    entry = original
    if var certificate = original.as(InlineCertificate.self) {
      certificate.privateKey = "(hidden)"
      entry = ConfigEntry(certificate)
      lacksKey = true
    }
    var bytes = entry.record.messagePack
    encodedSize = bytes.count
    guard Self.overwriteKeys(in: &bytes) else { return }
    lacksKey = true
    var blank = original.kind.type.init()
    blank.common = original.record.common
    blank.common.meta = StringMap()
    entry = ConfigEntry((try? original.kind.type.init(messagePack: bytes)) ?? blank)
  }

  /// Overwrites private keys in place. Each string keeps its length, so the bytes remain valid MessagePack.
  ///
  /// - Returns: whether there was a key.
  private static func overwriteKeys(in bytes: inout [UInt8]) -> Bool {
    var hasKey = false
    var isInKey = false
    // The fifth dash in a row ends a PEM boundary.
    var dashes = 0
    var lastBoundary = 0
    for position in bytes.indices {
      let byte = bytes[position]
      dashes = byte == dash ? dashes + 1 : 0
      if dashes == 5 {
        checkInvariant(position - lastBoundary >= 4, "all five dashes follow the previous boundary")
        let text = bytes[lastBoundary...position]
        isInKey = text.starts(with: "BEGIN ".utf8) && text.suffix(label.count).elementsEqual(label)
        hasKey = hasKey || isInKey
        lastBoundary = position + 1
        dashes = 0
      } else if byte >= 0x80 {
        // This byte is the header of the next MessagePack value.
        isInKey = false
      } else if isInKey, byte > 0x20, byte != dash {
        bytes[position] = UInt8(ascii: "*")
      }
    }
    return hasKey
  }
}
