import ProconsulAuthorization

/// The elements that the token may read.
package struct Visible<Element> {
  package var elements: [Element]
  /// Whether to tell the client that some were omitted.
  package var isFiltered: Bool

  package init(_ parts: [Visible]) {
    elements = parts.flatMap(\.elements)
    isFiltered = parts.contains(where: \.isFiltered)
  }

  package init(_ elements: [Element], _ permissions: TokenPermissions, _ required: (Element) -> [Permission]) {
    if permissions.isUnlimited {
      self.elements = elements
      isFiltered = false
      return
    }
    self.elements = elements.filter { element in required(element).allSatisfy { permissions.allows($0) } }
    isFiltered = self.elements.count < elements.count && !permissions.isAnonymous
  }
}

extension Visible: Sendable where Element: Sendable {}
