import Testing

extension Array {
  /// Removes the next of the responses that a test has prepared for a fake.
  ///
  /// One call too many, as after a timer that a busy machine let fire, fails the test. With `removeFirst()` it would end the
  /// process, and with it all other tests.
  package mutating func nextScripted() throws -> Element {
    try #require(!isEmpty, "The fake was called more often than its script provides for.")
    return removeFirst()
  }
}
