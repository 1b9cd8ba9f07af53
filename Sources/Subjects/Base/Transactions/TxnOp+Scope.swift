package import Model

extension TxnOp {
  /// The namespace that the operation runs in. The transaction itself is in the default namespace, and may span several
  /// namespaces.
  package var scope: Scope {
    get {
      kv?.dirEnt.scope ?? service?.value.service.scope ?? check?.value.check.scope ?? session?.value.session.scope
        ?? node?.value.scope ?? .default
    }
    set {
      node?.value.scope = newValue.defaultNamespace
      kv?.dirEnt.scope = newValue
      service?.value.service.scope = newValue
      check?.value.check.scope = newValue
      session?.value.session.scope = newValue
    }
  }
}

extension TxnResult {
  var scope: Scope {
    kv?.scope ?? service?.value.scope ?? check?.value.scope ?? Scope(partition: node?.value.partition ?? "")
  }
}
