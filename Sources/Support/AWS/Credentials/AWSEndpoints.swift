import ProconsulCodec
import ProconsulOutbound

/// The URLs of AWS services and the CAs to trust, according to the environment variables and the profile of the AWS
/// tools (AWS SDKs and Tools Reference Guide: "Service-specific endpoints", "Dual-stack and FIPS endpoints", "General
/// configuration settings").
package struct AWSEndpoints: Sendable {
  /// The public endpoints, regardless of this machine's configuration.
  package static let standard = AWSEndpoints(variables: [:], profile: [:], services: [:])

  private let variables: [String: String]
  private let profile: [String: String]
  private let services: [String: String]

  /// - Parameter services: the section that the profile names, with settings such as `s3.endpoint_url`.
  init(variables: [String: String], profile: [String: String], services: [String: String]) {
    self.variables = variables
    self.profile = profile.filter { !$0.value.isEmpty }
    self.services = services
  }

  private func setting(_ name: String) -> String? { variables["AWS_" + name.uppercased()] ?? profile[name] }
  private func isOn(_ name: String) -> Bool { setting(name)?.lowercased() == "true" }

  var trust: OutboundRoute.Trust { setting("ca_bundle").map { .files(file: $0) } ?? .system }

  /// The URL of a service, such as `https://ec2.eu-west-1.amazonaws.com/`.
  func url(of service: String, in region: String) -> String {
    if let given = configured(service) { return given.withoutFinalSlash + "/" }
    let partition = AWSPartition(region: region)
    let isDualStack = isOn("use_dualstack_endpoint")
    // In GovCloud, the standard endpoints of these services are already the FIPS endpoints.
    let isValidated = region.hasPrefix("us-gov-") && !isDualStack && ["acm-pca", "ec2", "sts"].contains(service)
    let name = isOn("use_fips_endpoint") && !isValidated ? service + "-fips" : service
    guard isDualStack else { return "https://\(name).\(region).\(partition.domain)/" }
    return service == "s3"
      ? "https://\(name).dualstack.\(region).\(partition.domain)/"
      : "https://\(name).\(region).\(partition.dualStackDomain)/"
  }

  private func configured(_ service: String) -> String? {
    if isOn("ignore_configured_endpoint_urls") { return nil }
    let name = service.replacing("-", with: "_")
    return variables["AWS_ENDPOINT_URL_" + name.uppercased()] ?? variables["AWS_ENDPOINT_URL"]
      ?? services[name + ".endpoint_url"] ?? profile["endpoint_url"]
  }
}
