package import ProconsulKernel

/// What applies to a connection that no intention matches.
package struct DefaultIntention: Sendable {
  package let allows: Bool

  package init(allows: Bool) { self.allows = allows }
}

extension ServerContext {
  package init(datacenter: String, allowsByDefault: Bool) {
    self.init(datacenter: datacenter)
    components[DefaultIntention.self] = DefaultIntention(allows: allowsByDefault)
  }

  /// Whether a connection that no intention matches is allowed; false unless configured otherwise.
  var allowsByDefault: Bool { components[DefaultIntention.self]?.allows ?? false }
}
