import Model

/// The features of Consul and Consul Enterprise that Proconsul does not have at all.
enum EditionRules {
  /// A feature of Consul Enterprise with an endpoint that lists its objects. Other editions answer 404.
  struct Feature {
    let name: String
    let path: String
    /// The field that names an object.
    var key = "Name"
    let remedy: String
    /// Nil if Proconsul lacks the feature.
    var problem: String?
  }

  static let features = [
    Feature(
      name: "namespaces", path: "/v1/namespaces",
      remedy:
        "Copy their contents to a new datacenter that has tenancy.enabled, or move them to the default namespace.",
      problem: "Proconsul cannot read the namespaces in the data of Consul Enterprise."),
    Feature(
      name: "admin partitions", path: "/v1/partitions",
      remedy: "Copy their contents to a new datacenter that has tenancy.enabled, and move their agents there.",
      problem: "Proconsul cannot read the partitions in the data of Consul Enterprise."),
    Feature(
      name: "network areas", path: "/v1/operator/area", key: "PeerDatacenter",
      remedy: "Peer these datacenters instead, or federate them with retry_join_wan."),
  ]

  static func enterprise(item: String? = nil) -> Finding {
    Finding(
      .critical, .enterprise, "Consul Enterprise cannot share a datacenter with Proconsul.",
      remedy: "Change to Consul's community edition first, or copy the data to a new datacenter.", item: item)
  }

  static func findings(_ feature: Feature, _ objects: [Dynamic]) -> [Finding] {
    let names = objects.compactMap { $0[feature.key]?.string }.filter { $0 != "default" }
    return [enterprise()]
      + names.map {
        Finding(
          .critical, .enterprise, feature.problem ?? "Proconsul has no \(feature.name).", remedy: feature.remedy,
          item: $0)
      }
  }

  static func findings(peering: Dynamic) -> [Finding] {
    let isOver = ["DELETING", "TERMINATED"].contains(peering["State"]?.string)
    if isOver { return [] }
    return [
      Finding(
        .warning, .peerings, "Peerings are taken over, but have been tested only against recordings of Consul.",
        remedy: "Check `consul peering list` and the traffic to each peer once a migrated server leads.",
        item: peering["Name"]?.string ?? "")
    ]
  }
}
