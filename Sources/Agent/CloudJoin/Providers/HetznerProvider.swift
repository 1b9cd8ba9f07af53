import Basics
import Model

/// `provider=hcloud`: running servers of Hetzner Cloud, by their labels.
struct HetznerProvider: Provider {
  private let selector: String?
  private let location: String?
  private let addressType: AddressType
  private let token: Secret?
  private let endpoint: String

  init(_ settings: inout QuerySettings) throws(DiscoveryError) {
    selector = settings.optional("label_selector")
    location = settings.optional("location")
    addressType = try settings.choice("address_type", default: .privateIPv4)
    token = settings.secret("api_token")
    endpoint = try settings.endpoint() ?? "https://api.hetzner.cloud"
  }

  func addresses(_ lookup: Lookup) async throws -> [String] {
    guard let token = token ?? lookup.variable("HCLOUD_TOKEN").map({ Secret($0) }) else {
      throw DiscoveryError("there is no token: set api_token or HCLOUD_TOKEN")
    }
    return try await lookup.pages { number in
      let parameters: Parameters = [
        ("label_selector", selector), ("status", "running"), ("per_page", "50"), ("page", number ?? "1"),
      ]
      let page = try await lookup.json(lookup.get("\(endpoint)/v1/servers", parameters, token: token))
      let next = page["meta"]?["pagination"]?["next_page"]?.int
      return (page.list("servers").filter(isAtLocation).flatMap(addresses(of:)), next.map { String($0) })
    }
  }

  private func isAtLocation(_ server: Dynamic) -> Bool {
    location == nil || (server["location"]?["name"] ?? server["datacenter"]?["location"]?["name"])?.string == location
  }

  private func addresses(of server: Dynamic) -> [String] {
    switch addressType {
    case .privateIPv4: return server.list("private_net").compactMap { $0["ip"]?.ipAddress }
    case .publicIPv4: return server["public_net"]?["ipv4"]?["ip"]?.ipAddress.map { [$0] } ?? []
    case .publicIPv6:
      // A server is given a /64 network, and its images configure the first address in it.
      guard let text = server["public_net"]?["ipv6"]?["ip"]?.string, let network = CIDR(text), !network.network.isIPv4
      else { return [] }
      return [IPAddress(network.network.bytes.dropLast() + [1]).description]
    }
  }
}
