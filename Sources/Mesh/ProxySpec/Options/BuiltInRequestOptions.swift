package import Model

/// The built-in proxy's options in the opaque `Config` of an upstream. Config entries have no fields for them.
package struct BuiltInRequestOptions: Record {
  /// The time allowed for each attempt until its response starts; 0 applies only the request timeout.
  package var perTryTimeoutMs = 0
  /// Another upstream of the proxy to which requests are mirrored.
  package var mirrorTo = ""
  package var mirrorPercent = 100.0

  package init() {}

  package static let schema = Schema<BuiltInRequestOptions>("BuiltInRequestOptions") {
    $0.field("PerTryTimeoutMs", \.perTryTimeoutMs)
    $0.field("MirrorTo", \.mirrorTo)
    $0.field("MirrorPercent", \.mirrorPercent)
  }
}
