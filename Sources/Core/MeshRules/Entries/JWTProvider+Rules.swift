import Model

extension JWTProvider: EntryRules {
  mutating func normalize() {
    if clockSkewSeconds == 0 { clockSkewSeconds = 30 }
  }

  func validate() throws(ConfigEntryError) {
    try requireName()
    try checkMeta()
    guard let jsonWebKeySet else {
      throw ConfigEntryError("tokens cannot be verified without keys; add a JSONWebKeySet")
    }
    try jsonWebKeySet.check()
    let problems = locations.compactMap(\.problem)
    if !problems.isEmpty { throw ConfigEntryError(list: problems) }
    try require(
      forwarding?.headerName.isEmpty != true,
      "Forwarding has no HeaderName; name the header that should carry the payload")
  }
}

extension JSONWebKeySet {
  fileprivate func check() throws(ConfigEntryError) {
    try require(
      (local == nil) != (remote == nil), "JSONWebKeySet needs a single source; set either Local or Remote")
    try local?.check()
    try remote?.check()
  }
}

extension LocalJWKS {
  fileprivate func check() throws(ConfigEntryError) {
    try require(
      jwks.isEmpty != filename.isEmpty, "JSONWebKeySet.Local needs a single source; set either JWKS or Filename")
    if case .failure = Base64.decode(jwks) {
      throw ConfigEntryError("JSONWebKeySet.Local.JWKS cannot be decoded; encode the key set in base64")
    }
  }
}

extension RemoteJWKS {
  fileprivate func check() throws(ConfigEntryError) {
    try require(!uri.isEmpty, "JSONWebKeySet.Remote has no URI; set the URL of the key set")
    if let problem = uri.requestURIProblem {
      throw ConfigEntryError(
        "JSONWebKeySet.Remote.URI \(uri.goQuoted) \(problem); use a URL such as https://example.com/jwks.json")
    }
    if let backOff = retryPolicy?.retryPolicyBackOff {
      try require(
        backOff.maxInterval == .zero || backOff.maxInterval >= backOff.baseInterval,
        "RetryPolicyBackOff.MaxInterval is shorter than BaseInterval; raise it, or omit it")
    }
    try jwksCluster?.check()
  }
}

extension JWKSCluster {
  fileprivate func check() throws(ConfigEntryError) {
    try require(
      ["", "STRICT_DNS", "STATIC", "LOGICAL_DNS", "EDS", "ORIGINAL_DST"].contains(discoveryType),
      "unknown JWKSCluster.DiscoveryType \(discoveryType.goQuoted); use STRICT_DNS, LOGICAL_DNS, STATIC, EDS "
        + "or ORIGINAL_DST")
    guard let tlsCertificates else { return }
    try require(
      (tlsCertificates.caCertificateProviderInstance == nil) != (tlsCertificates.trustedCA == nil),
      "JWKSCluster.TLSCertificates needs a single source; set either TrustedCA or CaCertificateProviderInstance")
    guard let authority = tlsCertificates.trustedCA else { return }
    let ways = [authority.filename, authority.environmentVariable, authority.inlineString].count { !$0.isEmpty }
    try require(
      ways + (authority.inlineBytes.isEmptyValue ? 0 : 1) == 1,
      "TrustedCA needs a single source; choose among Filename, InlineString, InlineBytes and EnvironmentVariable")
  }
}

extension JWTLocation {
  fileprivate var problem: String? {
    switch (header, queryParam, cookie) {
    case (let header?, nil, nil):
      header.name.isEmpty ? "a Header location has no Name; name the header that carries the token" : nil
    case (nil, let parameter?, nil):
      parameter.name.isEmpty ? "a QueryParam location has no Name; name the parameter that carries the token" : nil
    case (nil, nil, let cookie?):
      cookie.name.isEmpty ? "a Cookie location has no Name; name the cookie that carries the token" : nil
    default: "a location is a single Header, QueryParam or Cookie; list each separately"
    }
  }
}

extension String {
  /// Why this is not a valid request URI; nil for an absolute URI or a path.
  fileprivate var requestURIProblem: String? {
    if utf8.contains(where: { $0 < 0x20 || $0 == 0x7F }) { return "contains a control character" }
    if utf8.first == UInt8(ascii: "/") { return nil }
    guard let colon = utf8.firstIndex(of: UInt8(ascii: ":")) else { return "has no scheme" }
    let scheme = utf8[..<colon]
    if scheme.isEmpty { return "has no scheme" }
    for (index, byte) in scheme.enumerated() {
      let isOther =
        [UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: ".")].contains(byte) || byte.isASCIIAlphanumeric
      if byte.isASCIILetter || (isOther && index > 0) { continue }
      return "has an invalid scheme"
    }
    return nil
  }
}
