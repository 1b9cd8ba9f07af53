import Model

extension LoadBalancer {
  func check() throws(ConfigEntryError) {
    try require(
      knownPolicy != nil,
      "unknown LoadBalancer.Policy \(policy.goQuoted); use round_robin, least_request, random, ring_hash or "
        + "maglev")
    try require(
      ringHashConfig == nil || knownPolicy == .ringHash,
      "LoadBalancer.RingHashConfig has no effect with Policy \(policy.goQuoted); remove it, or use ring_hash")
    try require(
      leastRequestConfig == nil || knownPolicy == .leastRequest,
      "LoadBalancer.LeastRequestConfig has no effect with Policy \(policy.goQuoted); remove it, or use least_request")
    try require(
      hashPolicies.isEmpty || knownPolicy?.isHashBased == true,
      "LoadBalancer.HashPolicies have no effect with Policy \(policy.goQuoted); remove them, or use "
        + "ring_hash or maglev")
    for (index, policy) in hashPolicies.enumerated() { try policy.check("LoadBalancer.HashPolicies[\(index)]: ") }
  }
}

extension HashPolicy {
  fileprivate func check(_ place: String) throws(ConfigEntryError) {
    try require(
      knownField != nil, "\(place)unknown Field \(field.goQuoted); use header, cookie or query_parameter")
    try require(
      !sourceIP || field.isEmpty,
      "\(place)SourceIP and Field \(field.goQuoted) are both set; split them into two policies")
    try require(
      field.isEmpty || !fieldValue.isEmpty, "\(place)Field \(field.goQuoted) has no FieldValue; name the one to hash")
    try require(
      !field.isEmpty || fieldValue.isEmpty,
      "\(place)FieldValue is set without Field; say whether it is a header, a cookie or a query_parameter")
    guard let cookieConfig else { return }
    try require(
      knownField == .cookie, "\(place)CookieConfig has no effect with Field \(field.goQuoted); remove it, or use cookie"
    )
    try require(
      !cookieConfig.session || cookieConfig.ttl == .zero, "\(place)CookieConfig sets both Session and TTL; keep one")
  }
}
