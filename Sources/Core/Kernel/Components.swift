/// Values keyed by their type. Carries the settings and services of subjects through modules that know no subject.
package struct Components: Sendable {
  private var values: [ObjectIdentifier: any Sendable] = [:]

  package init() {}

  package subscript<Value: Sendable>(type: Value.Type) -> Value? {
    get { values[ObjectIdentifier(type)].flatMap { $0 as? Value } }
    set { values[ObjectIdentifier(type)] = newValue }
  }

  /// A component that the composition root always provides.
  package func required<Value: Sendable>(_ type: Value.Type) -> Value {
    guard let value = self[type] else { preconditionFailure("no \(type) was provided") }
    return value
  }
}
