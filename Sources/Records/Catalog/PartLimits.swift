/// How many parts one registration may have. Far above what services have, and low enough that whatever looks at all of them,
/// such as a query by tag, stays quick.
public enum PartLimits {
  /// Of each kind: tags, metadata pairs, tagged addresses, upstreams of a service; checks of a registration.
  public static let count = 4096

  /// What is too much about a service; nil if nothing is.
  public static func problem(_ service: NodeService) -> String? {
    problem("service \(service.id.goQuoted)", "tags", service.tags.count)
      ?? problem("service \(service.id.goQuoted)", "metadata pairs", service.meta.count)
      ?? problem("service \(service.id.goQuoted)", "tagged addresses", service.taggedAddresses.count)
      ?? problem("service \(service.id.goQuoted)", "upstreams", service.proxy.value.upstreams.count)
  }

  /// What is too much about a registration; nil if nothing is.
  public static func problem(_ request: RegisterRequest) -> String? {
    problem("node \(request.node.goQuoted)", "metadata pairs", request.nodeMeta.count)
      ?? problem("node \(request.node.goQuoted)", "tagged addresses", request.taggedAddresses.count)
      ?? problem("a registration", "checks", request.checks.count)
      ?? request.service.flatMap { problem($0) }
  }

  /// - Parameter whole: what the parts belong to.
  public static func problem(_ whole: @autoclosure () -> String, _ parts: String, _ count: Int) -> String? {
    count > Self.count ? "\(whole()) has too many \(parts) (\(count) > \(Self.count))" : nil
  }
}
