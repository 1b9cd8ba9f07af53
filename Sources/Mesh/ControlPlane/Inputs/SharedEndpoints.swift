import ProconsulProxyConfiguration
import ProconsulProxySpec
import ProconsulXDS

/// Receives the endpoints of a cluster whenever they change, on any thread.
protocol EndpointReader: AnyObject, Sendable {
  func endpointsChanged(_ key: SharedEndpoints.Key, _ endpoints: EncodedResource)
}

/// The endpoints of clusters, each computed and encoded once for all proxies with the same cluster and token.
final class SharedEndpoints: Sendable {
  struct Key: Hashable, Sendable {
    var cluster: String
    var source: EndpointSource
    var token: String
  }

  private let shared: SharedComputations<Key, EncodedResource>

  init(_ watches: QueryWatches) {
    shared = SharedComputations(watches) { key, inputs in
      let found = key.source.endpoints(from: &inputs)
      // If the token may not read the instances, the cluster is empty.
      guard inputs.missing.isEmpty else { return nil }
      return EncodedResource(EnvoyResource(endpoints: found ?? [], of: key.cluster))
    }
  }

  /// The current endpoints; nil while they are unknown. Subscribes `reader` to changes.
  func read(_ key: Key, for reader: any EndpointReader) -> EncodedResource? {
    shared.read(.init(subject: key, token: key.token), for: reader) { reader.endpointsChanged(key, $0) }
  }

  func release(_ key: Key, _ reader: any EndpointReader) {
    shared.release(.init(subject: key, token: key.token), reader)
  }
}
