package import Model
import ProconsulBaseSubjects
package import ProconsulKernel

/// A page of catalog changes, or of the catalog's contents expressed as the changes that would create them.
package struct CatalogPage: HistoryPage {
  package var changes: [CatalogChange] = []
  package var index: UInt64 = 0
  package var oldestIndex: UInt64 = 0
  package var historyID = ""
  package var hasMore = false
  package var isFiltered = false
  package var refusal: HistoryRefusal?

  package init() {}

  package mutating func append(_ kept: CatalogChange) { changes.append(kept) }

  /// Whether the reader may see the change.
  mutating func admits(_ change: CatalogChange, for reader: Reader?) -> Bool {
    guard let reader, !change.isVisible(to: reader) else { return true }
    isFiltered = !reader.isAnonymous
    return false
  }

  package static let schema = Schema<CatalogPage>("CatalogPage") {
    $0.field("Changes", \.changes)
    $0.field("Index", \.index)
    $0.field("OldestIndex", \.oldestIndex)
    $0.field("History", \.historyID)
    $0.field("More", \.hasMore)
    $0.field("Filtered", \.isFiltered)
    $0.field("Refusal", \.refusal)
  }
}

package enum CatalogPageContent: IndexedContent {
  package static let empty = CatalogPage()
  package typealias Value = CatalogPage
  package static let schema = describe("IndexedCatalogPage", "Page")
}

/// A read whose result is a page of the catalog.
package protocol CatalogPageQuery: PageQuery where Content == CatalogPageContent {}

extension CatalogPageQuery {
  package static func isLong(_ reply: PendingPage<CatalogPage>) -> Bool { reply.page.changes.isLong }
}
