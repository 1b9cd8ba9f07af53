import Model
import ProconsulKernel
import Synchronization

/// The `filter` parameter, compiled for the response's element type.
package struct FilterParameter<Element: Filterable & SendableMetatype>: Sendable, Hashable {
  private let text: String
  /// Nil matches everything.
  private let filter: Filter<Element>?

  package init() {
    text = ""
    filter = nil
  }

  /// - Throws: an error response if the expression is invalid.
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

  /// Calls `proceed` with the matching elements. Cheap filters run inline, others on `FilterThreads`. A filter that
  /// exceeds its budget fails the request.
  package func select<Original: Sendable>(
    from elements: [Original], as transform: @escaping @Sendable (Original) -> Element, for exchange: Exchange,
    then proceed: @escaping @Sendable ([Original]) -> Void
  ) {
    guard let filter else { return proceed(elements) }
    if let found = try? filter.select(from: elements, budget: .inline, transform) { return proceed(found) }
    exchange.beginLongResponse()
    let done: @Sendable (Result<[Original]?, ServerError>) -> Void = { result in
      switch result {
      case .success(let found?): proceed(found)
      case .success(nil): exchange.failRead(HTTPError(FilterError.tooExpensive))
      case .failure(let error): exchange.failRead(error)
      }
    }
    // Skip the work if the client has disconnected.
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
    self = error == .tooExpensive ? .badRequest(error.description) : .mistake(error.description)
    isFromRead = true
  }
}
