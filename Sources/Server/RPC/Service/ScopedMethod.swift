import Model

/// The name of a method in a request: `KVS.Get`, or `KVS.Get@[PARTITION/]NAMESPACE` for a call in a namespace
/// (wire/rpc.md, "Namespaces").
///
/// A server without namespaces does not know such a method and rejects the call. If the namespace were a field instead,
/// that server would skip the field and answer for the default namespace.
struct ScopedMethod {
  let name: String
  let scope: Scope?

  init(_ name: String, in scope: Scope?) {
    self.name = name
    self.scope = scope
  }

  init(received text: String) {
    let sign = UInt8(ascii: "@")
    guard text.withWireBytes({ $0.contains(sign) }), let mark = text.utf8.firstIndex(of: sign) else {
      self.init(text, in: nil)
      return
    }
    self.init(String(text[..<mark]), in: Scope(described: String(text[text.utf8.index(after: mark)...])))
  }

  var text: String { scope.map { "\(name)@\($0)" } ?? name }
}
