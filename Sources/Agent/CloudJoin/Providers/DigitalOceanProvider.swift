import Model

/// `provider=digitalocean`: the private addresses of droplets with a tag.
struct DigitalOceanProvider: Provider {
  private let tag: String?
  private let region: String?
  private let token: Secret
  private let endpoint: String

  init(_ settings: inout QuerySettings) throws(DiscoveryError) {
    guard let token = settings.secret("api_token") else { throw DiscoveryError("api_token is missing: add it") }
    self.token = token
    tag = settings.optional("tag_name")
    region = settings.optional("region")
    endpoint = try settings.endpoint() ?? "https://api.digitalocean.com"
  }

  func addresses(_ lookup: Lookup) async throws -> [String] {
    // Pages are counted rather than followed by their links, so the token goes to no other host.
    var number = 0
    return try await lookup.pages { _ in
      number += 1
      let parameters: Parameters = [("tag_name", tag), ("per_page", "200"), ("page", String(number))]
      let page = try await lookup.json(lookup.get("\(endpoint)/v2/droplets", parameters, token: token))
      let droplets = page.list("droplets").filter { region == nil || $0["region"]?["slug"]?.string == region }
      let hasMore = page["links"]?["pages"]?["next"]?.text != nil
      return (droplets.compactMap(Self.address), hasMore ? String(number + 1) : nil)
    }
  }

  private static func address(of droplet: Dynamic) -> String? {
    droplet["networks"]?.list("v4").first { $0["type"]?.string == "private" }?["ip_address"]?.ipAddress
  }
}
