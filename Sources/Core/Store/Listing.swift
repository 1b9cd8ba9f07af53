/// A lazy list of results: a list of a million keys costs only what is read of it. Retains the version of the state that it
/// reads.
package struct Listing<Element: Sendable>: Sequence, Sendable {
  private let begin: @Sendable () -> () -> Element?

  /// - Parameter begin: starts an iteration and returns the function for the next element.
  package init(_ begin: @escaping @Sendable () -> () -> Element?) { self.begin = begin }

  /// A list of existing elements.
  package init(_ elements: [Element]) {
    self.init {
      var rest = elements.makeIterator()
      return { rest.next() }
    }
  }

  package func makeIterator() -> AnyIterator<Element> { AnyIterator(begin()) }

  package var isEmpty: Bool { begin()() == nil }
}
