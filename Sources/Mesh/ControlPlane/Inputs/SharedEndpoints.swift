import ProconsulProxySpec
import ProconsulXDS
import Synchronization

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

  private let watches: QueryWatches
  private let table = Mutex<[Key: ClusterInstances]>([:])

  init(_ watches: QueryWatches) { self.watches = watches }

  /// The current endpoints; nil while they are unknown. Subscribes `reader` to changes.
  func read(_ key: Key, for reader: any EndpointReader) -> EncodedResource? {
    let (latest, new) = table.withLock { table -> (EncodedResource?, ClusterInstances?) in
      if let known = table[key] { return (known.add(reader), nil) }
      let new = ClusterInstances(key, watches)
      table[key] = new
      return (new.add(reader), new)
    }
    new?.begin()
    return latest
  }

  func release(_ key: Key, _ reader: any EndpointReader) {
    let unused = table.withLock { table -> ClusterInstances? in
      guard let known = table[key], known.remove(reader) else { return nil }
      return table.removeValue(forKey: key)
    }
    unused?.stop()
  }
}

/// The instances behind a cluster, and the streams that need them.
private final class ClusterInstances: Sendable {
  private struct State {
    var latest: EncodedResource?
    var readers: [ObjectIdentifier: any EndpointReader] = [:]
    var computation: Computation<EncodedResource?>?
  }

  private let key: SharedEndpoints.Key
  private let watches: QueryWatches
  private let state = Mutex(State())

  init(_ key: SharedEndpoints.Key, _ watches: QueryWatches) {
    self.key = key
    self.watches = watches
  }

  func begin() {
    let computation = Computation(watches, token: key.token) { [key] inputs -> EncodedResource? in
      let found = key.source.endpoints(from: &inputs)
      // If the token may not read the instances, the cluster is empty.
      guard inputs.missing.isEmpty else { return nil }
      return EncodedResource(EnvoyResource(endpoints: found ?? [], of: key.cluster))
    } made: { [weak self] in
      if let endpoints = $0 { self?.take(endpoints) }
    }
    state.withLock { $0.computation = computation }
    computation.run()
  }

  func stop() {
    let computation = state.withLock { state in
      defer { state.computation = nil }
      return state.computation
    }
    computation?.stop()
  }

  func add(_ reader: any EndpointReader) -> EncodedResource? {
    state.withLock { state in
      state.readers[ObjectIdentifier(reader)] = reader
      return state.latest
    }
  }

  /// - Returns: whether no readers remain.
  func remove(_ reader: any EndpointReader) -> Bool {
    state.withLock { state in
      state.readers[ObjectIdentifier(reader)] = nil
      return state.readers.isEmpty
    }
  }

  private func take(_ endpoints: EncodedResource) {
    let readers = state.withLock { state in
      if state.latest?.version == endpoints.version { return [any EndpointReader]() }
      state.latest = endpoints
      return Array(state.readers.values)
    }
    for reader in readers { reader.endpointsChanged(key, endpoints) }
  }
}
