/// Limits on the size of a registration. They are far above real use, yet low enough to keep full scans, such as a
/// query by tag, fast.
public enum PartLimits {
  /// The limit for each of tags, metadata pairs, tagged addresses, ports and upstreams of a service, and checks of
  /// a registration.
  public static let count = 4096

  /// The limit that a service exceeds; nil if none.
  public static func problem(_ service: NodeService) -> String? {
    problem("service \(service.id.goQuoted)", "tags", service.tags.count)
      ?? problem("service \(service.id.goQuoted)", "metadata pairs", service.meta.count)
      ?? problem("service \(service.id.goQuoted)", "tagged addresses", service.taggedAddresses.count)
      ?? problem("service \(service.id.goQuoted)", "upstreams", service.proxy.value.upstreams.count)
      ?? problem("service \(service.id.goQuoted)", "ports", max(service.ports.count, service.meshPorts.count))
  }

  /// The limit that a registration exceeds; nil if none.
  public static func problem(_ request: RegisterRequest) -> String? {
    problem("node \(request.node.goQuoted)", "metadata pairs", request.nodeMeta.count)
      ?? problem("node \(request.node.goQuoted)", "tagged addresses", request.taggedAddresses.count)
      ?? problem("a registration", "checks", request.checks.count)
      ?? request.service.flatMap { problem($0) }
  }

  /// - Parameter whole: describes the owner of the parts.
  public static func problem(_ whole: @autoclosure () -> String, _ parts: String, _ count: Int) -> String? {
    count > Self.count ? "\(whole()) has too many \(parts) (\(count) > \(Self.count))" : nil
  }
}
