package import Model

/// The validated options of the CA provider `aws-pca`.
package struct PrivateCAOptions: Sendable, Equatable {
  /// "" to create a CA.
  package let existingARN: String
  /// Whether a CA that was created for the mesh is deleted when another replaces it.
  package let deletesOnExit: Bool
  /// The key of a new CA, by AWS's name.
  package let keyAlgorithm: String

  package init(_ config: DynamicMap) throws(CAOptionError) {
    var reader = CAOptionReader(config.members)
    try self.init(&reader)
  }

  init(_ reader: inout CAOptionReader) throws(CAOptionError) {
    existingARN = try reader.word("ExistingARN")
    deletesOnExit = try reader.flag("DeleteOnExit")
    guard existingARN.isEmpty || Self.region(of: existingARN) != nil else {
      throw CAOptionError("ExistingARN must have the form arn:aws:acm-pca:REGION:ACCOUNT:certificate-authority/ID")
    }
    switch (try reader.text("PrivateKeyType"), try reader.text("PrivateKeyBits")) {
    case ("rsa", let bits): keyAlgorithm = bits == "4096" ? "RSA_4096" : "RSA_2048"
    case (_, ""), (_, "0"), (_, "256"): keyAlgorithm = "EC_prime256v1"
    default: throw CAOptionError("AWS Private CA is used with EC keys of 256 bits only: change PrivateKeyBits")
    }
    let lifetime = try reader.text("LeafCertTTL")
    if let lifetime = GoDuration(lifetime) ?? Int64(lifetime).map(GoDuration.init(nanoseconds:)), lifetime < .hours(24)
    {
      throw CAOptionError("AWS Private CA counts lifetimes in days: set LeafCertTTL to at least 24h")
    }
  }

  /// Nil if this is not the ARN of a CA. The region becomes part of a host name.
  package static func region(of arn: String) -> String? {
    let parts = arn.split(separator: ":", omittingEmptySubsequences: false)
    guard parts.count == 6, parts[0] == "arn", parts[2] == "acm-pca", parts[5].hasPrefix("certificate-authority/"),
      !parts[3].isEmpty, parts[3].allSatisfy({ $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") })
    else { return nil }
    return String(parts[3])
  }
}
