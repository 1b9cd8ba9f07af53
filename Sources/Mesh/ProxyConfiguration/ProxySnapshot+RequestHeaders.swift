import Model
import ProconsulMeshRules
import ProconsulProxySpec

extension ProxySnapshot {
  /// Applies the option `max_request_headers_kb` to every HTTP filter chain that has no limit of its own.
  mutating func limitRequestHeaders(by config: DynamicMap) {
    let option = "max_request_headers_kb"
    if let problem = ProxyOptions.problem(about: [option], in: config) { problems.append(problem) }
    let general = ProxyOptions(opaque: config).maxRequestHeadersKB
    var invalid: Set<Int> = []
    func limit(_ http: inout HTTPHandling?) {
      guard let own = http?.maxRequestHeadersKB else { return }
      let wanted = own > 0 ? own : general
      let allowed = min(max(wanted, 0), RequestHeaderLimit.maximum)
      if allowed != wanted { invalid.insert(wanted) }
      http?.maxRequestHeadersKB = allowed
    }
    for listener in listeners.indices {
      for chain in listeners[listener].chains.indices { limit(&listeners[listener].chains[chain].http) }
      if var chain = listeners[listener].defaultChain {
        limit(&chain.http)
        listeners[listener].defaultChain = chain
      }
    }
    problems += invalid.sorted().map { "\(option) cannot be \($0); use 1 to \(RequestHeaderLimit.maximum)" }
  }
}
