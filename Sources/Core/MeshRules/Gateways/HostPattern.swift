/// The host names of the Gateway API: `shop.example.com`, `*.example.com` for one or more labels before that domain, and `*`.
package enum HostPattern {
  package static let any = "*"

  /// All patterns that match every host of `pattern`, the most specific first.
  package static func covering(_ pattern: String) -> [String] {
    let labels = pattern.split(separator: ".")
    let wider = labels.indices.map { (["*"] + labels.dropFirst($0 + 1)).joined(separator: ".") }
    return wider.first == pattern ? wider : [pattern] + wider
  }

  /// The pattern for the hosts that both match; nil if there are none.
  package static func intersection(_ a: String, _ b: String) -> String? {
    if covering(a).contains(b) { return a }
    return covering(b).contains(a) ? b : nil
  }
}
