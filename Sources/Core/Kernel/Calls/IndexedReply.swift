import Model

/// The response of most reads: one value plus query metadata.
package struct IndexedReply<Content: IndexedContent>: RPCReply {
  package var value = Content.empty
  package var meta = RPCQueryMeta()

  package init() {}
  package init(_ value: Content.Value) { self.value = value }

  package mutating func filter(_ expression: String) throws(FilterError) {
    try Content.filter(&value, by: expression)
  }

  package static var schema: Schema<Self> { Content.schema }
}

/// Describes the value in an `IndexedReply`.
///
///     public enum SessionsContent: IndexedContent {
///       public typealias Value = [Row<Session>]
///       public static let schema = describe("structs.IndexedSessions", "Sessions", .neverNil)
///     }
package protocol IndexedContent: Sendable {
  associatedtype Value: FieldValue & Equatable
  static var empty: Value { get }
  static var schema: Schema<IndexedReply<Self>> { get }
  /// Applies a filter expression, if the value is a collection.
  static func filter(_ value: inout Value, by expression: String) throws(FilterError)
}

extension IndexedContent {
  /// - Parameters:
  ///   - name: the response's type name in error messages.
  ///   - field: the name of the value's field.
  package static func describe(
    _ name: String, _ field: String, _ options: FieldOptions = []
  ) -> Schema<IndexedReply<Self>> {
    Schema(name) {
      $0.field(field, \.value, options)
      $0.embed(\.meta)
    }
  }

  package static func filter(_ value: inout Value, by expression: String) throws(FilterError) {}
}

extension IndexedContent where Value: RangeReplaceableCollection {
  package static var empty: Value { Value() }
}

extension IndexedContent where Value: ExpressibleByNilLiteral {
  package static var empty: Value { nil }
}

/// Content whose elements can be selected with a filter expression.
package protocol FilteredContent: IndexedContent where Value == [Element] {
  associatedtype Element: FieldValue & Equatable
  associatedtype Root: Filterable
  /// The value that selectors are evaluated against.
  static func root(_ element: Element) -> Root
}

extension FilteredContent {
  package static func filter(_ value: inout [Element], by expression: String) throws(FilterError) {
    try value.filter(expression, root)
  }
}

extension FilteredContent where Element == Row<Root> {
  package static func root(_ element: Element) -> Root { element.value }
}

extension FilteredContent where Element == Root {
  package static func root(_ element: Element) -> Root { element }
}
