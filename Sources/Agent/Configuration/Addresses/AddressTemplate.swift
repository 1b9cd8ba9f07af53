import Model

/// Address templates: `{{ GetPrivateInterfaces | include "network" "10.0.0.0/8" | attr "address" }}`.
///
/// A template expands to one or more addresses, separated by spaces; text outside `{{ … }}` is kept. The language is that
/// of Go's `text/template`, with the functions that go-sockaddr documents.
package struct AddressTemplate: Sendable {
  /// Why a template cannot be evaluated.
  package enum Failure: Error, Sendable, Equatable, CustomStringConvertible {
    case syntax(String)
    case arguments(function: String, String)

    package var description: String {
      switch self {
      case .syntax(let reason): "invalid address template: \(reason)"
      case .arguments(let function, let reason): "invalid address template: \(function): \(reason)"
      }
    }
  }

  let interfaces: [NetworkInterface]

  /// - Parameter interfaces: the host's, in system order.
  package init(interfaces: [NetworkInterface]) { self.interfaces = interfaces }

  /// The text with all templates replaced.
  package func resolve(_ text: String) throws(Failure) -> String {
    guard text.contains("{{") else { return text.trimmed }
    var environment = TextTemplate.Environment()
    environment.data = .array(interfaces.map(\.templateValue))
    environment.functions = Self.functions
    environment.call = { try call($0, $1) }
    environment.output = { NetworkInterface.list($0).map(addresses) }
    do {
      return try TextTemplate.fill(text, in: environment).trimmed
    } catch {
      throw error as? Failure ?? .syntax((error as? TemplateError)?.reason ?? "\(error)")
    }
  }
}
