import Model
import ProconsulKernel
import Synchronization

/// The `filter` parameter, bound to the type of the answer's elements.
package struct FilterParameter<Element: Filterable & SendableMetatype>: Sendable, Hashable {
  private let text: String
  /// Nil lets everything through.
  private let filter: Filter<Element>?

  package init() {
    text = ""
    filter = nil
  }

  /// - Throws: the reason in Consul's words, with the status that it gives it.
  package init(_ request: borrowing Request) throws(HTTPError) {
    guard !request.query.isEmpty, let text = request.query["filter"], !text.isEmpty else {
      self.init()
      return
    }
    try self.init(text: text)
  }

  package init(text: String) throws(HTTPError) {
    self.text = text
    do throws(FilterError) {
      filter = text.isEmpty ? nil : try Filter(text)
    } catch {
      throw HTTPError(error)
    }
  }

  package static func == (a: Self, b: Self) -> Bool { a.text == b.text }
  package func hash(into hasher: inout Hasher) { hasher.combine(text) }

  package var isEmpty: Bool { filter == nil }

  /// Hands on the elements that match: at once if that is little work, otherwise after `FilterThreads` have done it. A filter
  /// that exceeds its budget fails the request.
  package func select<Original: Sendable>(
    from elements: [Original], as transform: @escaping @Sendable (Original) -> Element, for exchange: Exchange,
    then proceed: @escaping @Sendable ([Original]) -> Void
  ) {
    guard let filter else { return proceed(elements) }
    if let found = try? filter.select(from: elements, budget: .inline, transform) { return proceed(found) }
    exchange.takesSeveralTurns()
    let done: @Sendable (Result<[Original]?, ServerError>) -> Void = { result in
      switch result {
      case .success(let found?): proceed(found)
      case .success(nil): exchange.failRead(HTTPError(FilterError.tooExpensive))
      case .failure(let error): exchange.failRead(error)
      }
    }
    // Callers that have left must not leave their work behind.
    let interest = Interest()
    exchange.onCancel = { interest.isGone.store(true, ordering: .relaxed) }
    FilterThreads.run(for: exchange.caller, exchange.api.overload, on: exchange.loop, then: done) {
      if interest.isGone.load(ordering: .relaxed) { return .success([]) }
      return .success(try? filter.select(from: elements, transform))
    }
  }
}

extension FilterParameter where Element: Sendable {
  package func select(
    from elements: [Element], for exchange: Exchange, then proceed: @escaping @Sendable ([Element]) -> Void
  ) {
    select(from: elements, as: { $0 }, for: exchange, then: proceed)
  }
}

private final class Interest: Sendable {
  let isGone = Atomic(false)
}

extension HTTPError {
  package init(_ error: FilterError) {
    self = error == .tooExpensive ? .badRequest(error.description) : .server(error.description)
    isFromRead = true
  }
}
