package import Model

/// The arguments of an Envoy extension, or a part of them. Names match regardless of case and underscores; missing values are
/// empty.
package struct ExtensionArguments: Sendable {
  private let members: DynamicObject

  package init(_ members: DynamicObject) { self.members = members }

  package var isEmpty: Bool { members.isEmpty }

  package func value(_ name: String) -> Dynamic? {
    let name = name.lowercased()
    return members.members.last { $0.key.lowercased().filter { $0 != "_" } == name }?.value
  }

  /// A scalar argument as a string.
  package subscript(name: String) -> String {
    switch value(name) {
    case .null?, .array?, .object?, nil: ""
    case let scalar?: scalar.plainText
    }
  }

  package func at(_ path: String...) -> ExtensionArguments {
    path.reduce(self) { place, name in
      let parts = place.list(name)
      return parts.count == 1 ? parts[0] : ExtensionArguments(DynamicObject())
    }
  }

  /// The objects in a list. A single object counts as a list of one.
  package func list(_ name: String) -> [ExtensionArguments] {
    switch value(name) {
    case .array(let elements)?: elements.map { ExtensionArguments($0.object ?? DynamicObject()) }
    case .object(let members)?: [ExtensionArguments(members)]
    default: []
    }
  }
}

extension ExtensionArguments {
  /// The label of the service that `Name` and `Namespace` refer to; "" without a name.
  ///
  /// - Parameter own: the namespace of the proxy.
  package func service(from own: Scope) -> String {
    let namespace = self["Namespace"]
    return self["Name"].isEmpty
      ? "" : ServiceName(self["Name"], in: own.changed(namespace: namespace, partition: "")).label
  }
}
