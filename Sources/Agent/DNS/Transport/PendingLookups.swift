import ProconsulSystem
import NIOCore

/// The lookups of one query that the catalog did not answer immediately, with their answers once they have arrived.
final class PendingLookups {
  private final class Slot {
    var answer: CatalogAnswer?
  }

  private let loop: any EventLoop
  /// The first lookup is stored inline. Most queries have only one, so they avoid hashing.
  private var first: (lookup: CatalogLookup, slot: Slot)?
  private var others: [CatalogLookup: Slot] = [:]
  private var missing = 0
  private var whenComplete: (() -> Void)?

  init(on loop: any EventLoop) { self.loop = loop }

  /// Returns the result of a lookup; nil if it has not arrived yet.
  ///
  /// - Parameter ask: starts the lookup. It is not called if the lookup has already started.
  func answer(to lookup: CatalogLookup, ask: (@escaping @Sendable (CatalogAnswer) -> Void) -> Void) -> CatalogAnswer? {
    if let first, first.lookup == lookup { return first.slot.answer }
    if let slot = others[lookup] { return slot.answer }
    let slot = Slot()
    missing += 1
    let bound = NIOLoopBound((lookups: self, slot: slot), eventLoop: loop)
    ask { answer in
      let (lookups, slot) = bound.value
      lookups.fill(slot, with: answer)
    }
    if let answer = slot.answer { return answer }
    if first == nil { first = (lookup, slot) } else { others[lookup] = slot }
    return nil
  }

  func whenAllAreAnswered(_ body: @escaping () -> Void) {
    if missing == 0 { body() } else { whenComplete = body }
  }

  private func fill(_ slot: Slot, with answer: CatalogAnswer) {
    checkInvariant(slot.answer == nil && missing > 0, "each lookup is answered exactly once")
    slot.answer = answer
    missing -= 1
    guard missing == 0, let body = whenComplete else { return }
    whenComplete = nil
    body()
  }
}
