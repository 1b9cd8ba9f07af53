import Model
package import ProconsulKernel

extension ServiceSummary: CacheableElement {
  package func appendRows(to rows: inout [ObjectIdentifier]) { rows.append(ObjectIdentifier(self)) }
}

extension ServiceInstance: CacheableElement {
  @inline(__always)
  package func appendRows(to rows: inout [ObjectIdentifier]) {
    rows.append(ObjectIdentifier(node))
    rows.append(ObjectIdentifier(service))
    checks.withUnsafeBufferPointer { checks in
      for place in checks.indices { rows.append(ObjectIdentifier(checks[place])) }
    }
  }

  package func sharingRows(_ pool: inout RowPool.Rows) -> Self {
    let node = pool.share(node) { $0.combine(self.node.value.node) }
    func name(_ id: String) -> (inout Hasher) -> Void {
      { hasher in
        hasher.combine(node.value.node)
        hasher.combine(id)
      }
    }
    return ServiceInstance(
      node: node, service: pool.share(service, named: name(service.value.id)),
      checks: checks.map { pool.share($0, named: name($0.value.checkID)) })
  }
}

extension NodeServices: CacheableElement {
  package func appendRows(to rows: inout [ObjectIdentifier]) {
    node.appendRows(to: &rows)
    services.appendRows(to: &rows)
  }
}
