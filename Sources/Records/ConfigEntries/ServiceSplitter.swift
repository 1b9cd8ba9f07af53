/// Splits the requests for a service by weight.
public struct ServiceSplitter: ConfigEntryRecord {
  public static let kind = ConfigEntryKind.serviceSplitter

  public var common = ConfigEntryFields(kind)
  public var splits: [ServiceSplit] = []

  public init() {}

  public static let schema = Schema<ServiceSplitter>("structs.ServiceSplitterConfigEntry") {
    $0.kind(\.common)
    $0.name(\.common)
    $0.field("Splits", \.splits, .nullWhenEmpty)
    $0.history(\.common)
  }
}

extension ServiceSplitter: ConfigEntryDefinition {
  package static let traits = ConfigEntryTraits(since: (1, 6), read: .service, write: .service)

  package var referencedServices: [ServiceName] { splits.map { service($0.service, in: $0.namespace, $0.partition) } }
}

/// One share of the requests.
public struct ServiceSplit: Record {
  /// Percent, in steps of 0.01.
  public var weight: Float = 0
  /// "" is the service of the splitter.
  public var service = ""
  public var serviceSubset = ""
  public var namespace = ""
  public var partition = ""
  public var requestHeaders: HTTPHeaderModifiers?
  public var responseHeaders: HTTPHeaderModifiers?

  public init() {}

  public static let schema = Schema<ServiceSplit>("structs.ServiceSplit") {
    $0.field("Weight", \.weight)
    $0.field("Service", \.service, .omitEmpty)
    $0.field("ServiceSubset", \.serviceSubset, .omitEmpty)
    $0.field("Namespace", \.namespace, .omitEmpty)
    $0.field("Partition", \.partition, .omitEmpty)
    $0.field("RequestHeaders", \.requestHeaders, .omitEmpty)
    $0.field("ResponseHeaders", \.responseHeaders, .omitEmpty)
  }
}
