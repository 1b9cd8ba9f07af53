import ProconsulRoutes

extension ServiceSummary: CacheableElement {
  package func forEachRow(_ body: (any AnyObject & Sendable) -> Void) { body(self) }
}

extension ServiceInstance: CacheableElement {
  package func forEachRow(_ body: (any AnyObject & Sendable) -> Void) {
    body(node)
    body(service)
    for check in checks { body(check) }
  }
}
