/// An AWS partition with its own regions, hosts and accounts.
package struct AWSPartition: Sendable {
  /// The prefix of its region names.
  let regions: String
  /// The domain of its hosts.
  let domain: String
  /// The domain of the dual-stack endpoints, which also have IPv6 addresses.
  let dualStackDomain: String
  /// The host of IAM, which is global in a partition.
  let iamHost: String
  /// The region for signatures of IAM requests.
  let iamRegion: String

  private static let standard = AWSPartition(
    regions: "", domain: "amazonaws.com", dualStackDomain: "api.aws", iamHost: "iam.amazonaws.com",
    iamRegion: "us-east-1")

  private static let all = [
    AWSPartition(
      regions: "cn-", domain: "amazonaws.com.cn", dualStackDomain: "api.amazonwebservices.com.cn",
      iamHost: "iam.cn-north-1.amazonaws.com.cn", iamRegion: "cn-north-1"),
    AWSPartition(
      regions: "us-gov-", domain: "amazonaws.com", dualStackDomain: "api.aws", iamHost: "iam.us-gov.amazonaws.com",
      iamRegion: "us-gov-west-1"),
    AWSPartition(
      regions: "eusc-", domain: "amazonaws.eu", dualStackDomain: "api.amazonwebservices.eu",
      iamHost: "iam.eusc-de-east-1.amazonaws.eu", iamRegion: "eusc-de-east-1"),
    AWSPartition(
      regions: "us-iso-", domain: "c2s.ic.gov", dualStackDomain: "api.aws.ic.gov",
      iamHost: "iam.us-iso-east-1.c2s.ic.gov", iamRegion: "us-iso-east-1"),
    AWSPartition(
      regions: "us-isob-", domain: "sc2s.sgov.gov", dualStackDomain: "api.aws.scloud",
      iamHost: "iam.us-isob-east-1.sc2s.sgov.gov",
      iamRegion: "us-isob-east-1"),
    AWSPartition(
      regions: "eu-isoe-", domain: "cloud.adc-e.uk", dualStackDomain: "api.cloud-aws.adc-e.uk",
      iamHost: "iam.eu-isoe-west-1.cloud.adc-e.uk",
      iamRegion: "eu-isoe-west-1"),
    AWSPartition(
      regions: "us-isof-", domain: "csp.hci.ic.gov", dualStackDomain: "api.aws.hci.ic.gov",
      iamHost: "iam.us-isof-south-1.csp.hci.ic.gov",
      iamRegion: "us-isof-south-1"),
    standard,
  ]

  /// `https://sts.eu-west-1.amazonaws.com/`
  static func stsURL(region: String) -> String { "https://sts.\(region).\(AWSPartition(region: region).domain)/" }

  /// Whether a host is an AWS endpoint of `sts` or `iam`: `sts.amazonaws.com`, `sts-fips.us-east-1.amazonaws.com`.
  package static func serves(_ service: String, at host: String) -> Bool {
    all.contains { partition in
      if service == "iam", host == partition.iamHost { return true }
      guard host.hasSuffix("." + partition.domain) else { return false }
      let labels = host.dropLast(partition.domain.count + 1).split(separator: ".", omittingEmptySubsequences: false)
      guard let first = labels.first, first == service || first == service + "-fips" else { return false }
      return labels.count == 1 || (labels.count == 2 && isRegion(labels[1]))
    }
  }

  /// Whether it is a region name such as `eu-west-1`. Customers can choose some host names, such as
  /// `sts.s3-eu-west-1.amazonaws.com`.
  private static func isRegion(_ label: Substring) -> Bool {
    let parts = label.split(separator: "-", omittingEmptySubsequences: false)
    return (3...4).contains(parts.count)
      && parts.dropLast().allSatisfy { !$0.isEmpty && $0.utf8.allSatisfy { (0x61...0x7A).contains($0) } }
      && parts[parts.count - 1].utf8.allSatisfy { (0x30...0x39).contains($0) } && !parts[parts.count - 1].isEmpty
  }
}

extension AWSPartition {
  /// The partition of a region.
  init(region: String) { self = Self.all.first { region.hasPrefix($0.regions) } ?? Self.standard }
}
