import ProconsulAuthorization

/// Elements of an answer that the token may see.
package struct Visible<Element> {
  package var elements: [Element]
  /// Whether some were left out, as far as the reader may know it.
  package var isFiltered: Bool

  package init(_ elements: [Element], _ rights: Rights, _ permissions: (Element) -> [Permission]) {
    if rights.isUnlimited {
      self.elements = elements
      isFiltered = false
      return
    }
    self.elements = elements.filter { element in permissions(element).allSatisfy { rights.allows($0) } }
    isFiltered = self.elements.count < elements.count && !rights.isAnonymous
  }
}

extension Visible: Sendable where Element: Sendable {}
