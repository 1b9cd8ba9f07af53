import Basics
import Model
import ProconsulOutbound

/// `provider=azure`: the private addresses of network interfaces with a tag, or of those in a scale set.
struct AzureProvider: Provider {
  private enum Selection {
    case tag(name: String, value: String)
    case scaleSet(group: String, name: String)
  }

  private let selection: Selection
  private let subscription: String?
  private let credentials: AzureCredentials
  private let endpoint: String

  init(_ settings: inout QuerySettings) throws(DiscoveryError) {
    let tag = try settings.tag("tag_name", "tag_value")
    switch (tag, settings.optional("resource_group"), settings.optional("vm_scale_set")) {
    case (let tag?, nil, nil): selection = .tag(name: tag.name, value: tag.value)
    case (nil, let group?, let name?): selection = .scaleSet(group: group, name: name)
    default:
      throw DiscoveryError(
        "the selection is unclear: give either tag_name and tag_value, or resource_group and vm_scale_set")
    }
    subscription = settings.optional("subscription_id")
    credentials = AzureCredentials(&settings)
    endpoint = try settings.endpoint() ?? "https://management.azure.com"
  }

  func addresses(_ lookup: Lookup) async throws -> [String] {
    guard let subscription = subscription ?? lookup.variable("ARM_SUBSCRIPTION_ID") else {
      throw DiscoveryError("the subscription is unknown: set subscription_id or ARM_SUBSCRIPTION_ID")
    }
    let token = try await credentials.accessToken(for: endpoint, lookup)
    let first = "\(endpoint)/subscriptions/\(FormEncoding.escape(subscription))/\(target)"
    return try await lookup.pages { link in
      if let link, !isAtEndpoint(link) {
        throw DiscoveryError(
          """
          the link to the next page is not at \(endpoint), and the token is not sent to any other host: check \
          endpoint
          """)
      }
      let page = try await lookup.json(lookup.get(link ?? first, token: token))
      let configurations = page.list("value").filter(isWanted).flatMap {
        $0["properties"]?.list("ipConfigurations") ?? []
      }
      return (configurations.compactMap { $0["properties"]?["privateIPAddress"]?.ipAddress }, page["nextLink"]?.string)
    }
  }

  /// The list of interfaces, below the subscription.
  private var target: String {
    switch selection {
    case .tag: "providers/Microsoft.Network/networkInterfaces?api-version=2022-01-01"
    case .scaleSet(let group, let name):
      "resourceGroups/\(FormEncoding.escape(group))/providers/microsoft.Compute/virtualMachineScaleSets/"
        + "\(FormEncoding.escape(name))/networkInterfaces?api-version=2018-10-01"
    }
  }

  private func isWanted(_ interface: Dynamic) -> Bool {
    guard case .tag(let name, let value) = selection else { return true }
    return interface["tags"]?[name]?.string == value
  }

  private func isAtEndpoint(_ url: String) -> Bool {
    guard let link = WebAddress(url), let own = WebAddress(endpoint), !url.prefix(while: { $0 != "?" }).contains("@")
    else { return false }
    return link.isSecure == own.isSecure && link.host.lowercased() == own.host.lowercased() && link.port == own.port
  }
}
