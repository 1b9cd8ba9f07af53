/// The parts of the service mesh that only Consul Enterprise has. Input that uses one is refused with the reason and a next
/// step, so that it does not look like a typing mistake.
package enum EnterpriseMesh {
  /// Why a kind of config entry or service is refused; nil if that is not the reason.
  package static func refusal(ofKind kind: String) -> String? {
    switch kind {
    case "rate-limit": refusal("the global rate limit", "set limits.request_limits on each server instead")
    case "inference-gateway": refusal("the inference gateway", "use an api-gateway instead")
    default: nil
    }
  }

  /// Why an unknown field is refused; nil if that is not the reason.
  ///
  /// - Parameter path: the field's name, or its path with dots.
  package static func refusal(ofField path: String) -> String? {
    switch path.split(separator: ".").last?.lowercased() {
    case "extauthz":
      refusal("ExtAuthz at API gateways", "use the Envoy extension builtin/ext-authz instead")
    case "ai": refusal("the ai block of a service", "remove it")
    default: nil
    }
  }

  /// Why an Envoy extension is refused; nil if that is not the reason.
  package static func refusal(ofExtension name: String) -> String? {
    guard name == "builtin/ext-proc" else { return nil }
    return refusal("external processing", "use builtin/ext-authz, builtin/lua or builtin/wasm instead")
  }

  private static func refusal(_ feature: String, _ advice: String) -> String {
    "\(feature) is a feature of Consul Enterprise and is not supported; \(advice)"
  }
}
