import Basics
import ProconsulOutbound
import ProconsulXML

/// Running EC2 instances with a tag. Needs only `ec2:DescribeInstances`.
struct EC2Instances {
  let api: AWSAPI
  let tag: (name: String, value: String)
  let addressType: AddressType

  func addresses() async throws -> [String] {
    try await api.lookup.pages { token in
      let form = OutboundRequest.form([
        ("Action", "DescribeInstances"), ("Version", "2016-11-15"),
        ("Filter.1.Name", "tag:\(tag.name)"), ("Filter.1.Value.1", tag.value),
        ("Filter.2.Name", "instance-state-name"), ("Filter.2.Value.1", "running"),
        ("MaxResults", "500"), ("NextToken", token),
      ])
      let body = try await api.lookup.body(of: api.request(form))
      let page = try XMLElement(xml: body, limit: Lookup.pageSizeMax)
      guard page.name == "DescribeInstancesResponse" else {
        throw DiscoveryError("\(api.url) sent no list of instances: check endpoint")
      }
      let instances = page.items("reservationSet").flatMap { $0.items("instancesSet") }
      return (instances.flatMap(addresses(of:)), page["nextToken"]?.text)
    }
  }

  private func addresses(of instance: XMLElement) -> [String] {
    let elements =
      switch addressType {
      case .privateIPv4: [instance["privateIpAddress"]]
      case .publicIPv4: [instance["ipAddress"]]
      case .publicIPv6:
        instance.items("networkInterfaceSet").flatMap { $0.items("ipv6AddressesSet") }.map { $0["ipv6Address"] }
      }
    return elements.compactMap { $0.flatMap { IPAddress($0.text) }?.description }
  }
}

extension XMLElement {
  fileprivate func items(_ list: String) -> [XMLElement] { self[list]?.children ?? [] }
}
