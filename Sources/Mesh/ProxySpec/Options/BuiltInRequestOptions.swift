import Model

/// What the opaque `Config` of an upstream says to the built-in proxy. Config entries have no fields for it.
package struct BuiltInRequestOptions: Record {
  /// How long one try may take until its response begins; 0 for as long as the whole request.
  package var perTryTimeoutMs = 0
  /// Another upstream of the proxy, which gets copies of requests.
  package var mirrorTo = ""
  package var mirrorPercent = 100.0

  package init() {}

  package static let schema = Schema<BuiltInRequestOptions>("BuiltInRequestOptions") {
    $0.field("PerTryTimeoutMs", \.perTryTimeoutMs)
    $0.field("MirrorTo", \.mirrorTo)
    $0.field("MirrorPercent", \.mirrorPercent)
  }
}
