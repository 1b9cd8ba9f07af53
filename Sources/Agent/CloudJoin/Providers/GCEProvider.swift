import Model
import ProconsulOutbound

/// `provider=gce`: instances of Google Compute Engine with a network tag, a label or both. Needs only the permissions to list
/// zones and instances.
struct GCEProvider: Provider {
  /// A project has more than a hundred zones, and each is a request.
  private static let concurrentZones = 8

  private let tag: String?
  private let label: (name: String, value: String)?
  private let project: String?
  private let zonePattern: String?
  private let credentialsFile: String?
  private let endpoint: String

  init(_ settings: inout QuerySettings) throws(DiscoveryError) {
    tag = settings.optional("tag_value")
    label = try settings.tag("label_key", "label_value")
    if tag == nil, label == nil {
      throw DiscoveryError("nothing selects the instances: add tag_value, or label_key and label_value")
    }
    project = settings.optional("project_name")
    zonePattern = settings.optional("zone_pattern")
    credentialsFile = settings.optional("credentials_file")
    endpoint = try settings.endpoint() ?? "https://compute.googleapis.com"
  }

  func addresses(_ lookup: Lookup) async throws -> [String] {
    let environment = GoogleEnvironment(lookup: lookup)
    let project = if let given = self.project { given } else { try await environment.project() }
    let token = try await environment.accessToken(scope: "compute.readonly", file: credentialsFile)
    let zonesURL = "\(endpoint)/compute/v1/projects/\(FormEncoding.escape(project))/zones"
    let zones = try await lookup.pages { cursor in
      let parameters: Parameters = [("filter", zonePattern.map { "name eq \($0)" }), ("pageToken", cursor)]
      let page = try await lookup.json(lookup.get(zonesURL, parameters, token: token))
      return (page.list("items").compactMap { $0["name"]?.text }, page["nextPageToken"]?.string)
    }
    return try await withThrowingTaskGroup(of: [String].self) { group in
      var found: [String] = []
      for (index, zone) in zones.enumerated() {
        if index >= Self.concurrentZones { found += try await group.next() ?? [] }
        group.addTask { try await addresses(at: "\(zonesURL)/\(FormEncoding.escape(zone))/instances", token, lookup) }
      }
      for try await addresses in group { found += addresses }
      return found.sorted()
    }
  }

  private func addresses(at url: String, _ token: Secret, _ lookup: Lookup) async throws -> [String] {
    try await lookup.pages { cursor in
      // Whole instances include their startup scripts.
      let parameters: Parameters = [
        ("fields", "items(tags,labels,networkInterfaces),nextPageToken"), ("pageToken", cursor),
      ]
      let page = try await lookup.json(lookup.get(url, parameters, token: token))
      let instances = page.list("items").filter(isWanted)
      return (
        instances.compactMap { $0.list("networkInterfaces").first?["networkIP"]?.ipAddress },
        page["nextPageToken"]?.string
      )
    }
  }

  private func isWanted(_ instance: Dynamic) -> Bool {
    if let tag, instance["tags"]?.list("items").contains(.string(tag)) != true { return false }
    if let label, instance["labels"]?[label.name]?.string != label.value { return false }
    return true
  }
}
