import NIOCore
import ProconsulKernel

/// How rows are encoded.
package struct BodyFormat {
  package enum View: Int {
    /// Each row as its record.
    case records
    /// Instances as `Node`, `Service` and `Checks`.
    case health
    /// Instances as the catalog lists them, node and service in one object.
    case catalog
    /// Services as members of one object, with their tags.
    case tags
  }

  package var view: View
  var isPretty: Bool
  package var acceptsGzip: Bool

  /// Identifies the body that shows `rows` in this format.
  package func key(of rows: some CacheableElement) -> RecentResults.Key {
    RecentResults.Key(variant: view.rawValue << 2 | (isPretty ? 2 : 0) | (acceptsGzip ? 1 : 0), of: rows)
  }
}

/// The body of a response, for all who ask for the same rows.
package final class EncodedBody: Sendable {
  package enum Bytes: Sendable {
    /// Copied behind the head of each response. A `ByteBuffer` would round its size up to a power of two.
    case short([UInt8])
    case long(ByteBuffer)
  }

  private static let shortMax = 32 << 10

  package let bytes: Bytes
  let isCompressed: Bool
  /// Retained so that the identities in the body's key are not reused.
  private let rows: any Sendable

  init(_ bytes: UnsafeRawBufferPointer, isCompressed: Bool, of rows: any Sendable) {
    self.bytes = bytes.count <= Self.shortMax ? .short(Array(bytes)) : .long(ByteBuffer(bytes: bytes))
    self.isCompressed = isCompressed
    self.rows = rows
  }

  init(_ bytes: ByteBuffer, isCompressed: Bool, of rows: any Sendable) {
    self.bytes = .long(bytes)
    self.isCompressed = isCompressed
    self.rows = rows
  }

  var size: Int {
    switch bytes {
    case .short(let bytes): bytes.count
    case .long(let bytes): bytes.readableBytes
    }
  }
}
