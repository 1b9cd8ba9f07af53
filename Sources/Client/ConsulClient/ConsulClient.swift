// ConsulClient: the HTTP API of an agent as Swift calls, for programs and for the commands of this binary.
//
// It owns connections to an agent (`Connection`), the API calls (`Endpoints`), and client-side recipes built from them
// (`Recipes`: locks, semaphores, watches; `Following`: sequences, balancing, mesh TLS). It knows nothing of an agent's internals,
// only the JSON fields of records.
//
//     Watch, Lock ─ Endpoints (kv, session, catalog …) ─ ConsulClient.perform ─ Transport ─ network

import Basics
import Model

/// A client of one agent. Cheap to create; the first request opens connections, and later ones reuse them.
///
///     let client = try ConsulClient(ClientConfiguration(environment: variables))
///     let pair = try await client.kv.get("redis/config/maxconns")
///     await client.shutdown()
public final class ConsulClient: Sendable {
  public let configuration: ClientConfiguration
  private let transport: any Transport
  private let token: String?
  private let observer: Observer?

  /// Sees each complete response before the caller does.
  package typealias Observer = @Sendable (APIResponse, APIRequest, ConsulClient) async -> Void

  /// - Throws: `ClientError.configuration` if a configured file cannot be used.
  public convenience init(_ configuration: ClientConfiguration) throws(ClientError) {
    try self.init(configuration, observer: nil)
  }

  package convenience init(_ configuration: ClientConfiguration, observer: Observer?) throws(ClientError) {
    let token = try configuration.resolvedToken()
    self.init(configuration, token: token, transport: try NetworkTransport(configuration), observer: observer)
  }

  package var hasToken: Bool { token?.isEmpty == false }

  init(_ configuration: ClientConfiguration, token: String?, transport: any Transport, observer: Observer? = nil) {
    self.observer = observer
    self.configuration = configuration
    self.token = token
    self.transport = transport
  }

  /// Returns a client for another namespace. Both clients share their connections, so shutting down one shuts down
  /// both.
  ///
  /// - Parameter namespace: the namespace, or "*" to list across all namespaces.
  public func inNamespace(_ namespace: String) -> ConsulClient {
    var configuration = configuration
    configuration.namespace = namespace
    return ConsulClient(configuration, token: token, transport: transport, observer: observer)
  }

  /// Returns a client for another admin partition. Both clients share their connections.
  public func inPartition(_ partition: String) -> ConsulClient {
    var configuration = configuration
    configuration.partition = partition
    return ConsulClient(configuration, token: token, transport: transport, observer: observer)
  }

  /// Closes all connections. The client cannot be used afterwards.
  public func shutdown() async {
    await transport.shutdown()
  }

  /// Sends a request and returns the complete response, regardless of its status.
  /// - Throws: `ClientError.noResponse`, or `CancellationError` if the task was cancelled.
  public func send(_ request: APIRequest) async throws -> APIResponse {
    let wire = wireRequest(for: request)
    do {
      let response = try await transport.send(wire)
      await observer?(response, request, self)
      return response
    } catch {
      if Task.isCancelled { throw CancellationError() }
      if let error = error as? ClientError { throw error }
      throw ClientError.noResponse(method: request.method, url: wire.url, cause: ConnectionFailure(ofRequest: error))
    }
  }

  /// Sends a request and requires status 200 or one of `others`.
  /// - Throws: the errors of `send`, and `ClientError.unexpectedStatus`.
  @discardableResult
  public func perform(_ request: APIRequest, orStatus others: Int...) async throws -> APIResponse {
    let response = try await send(request)
    guard response.status == 200 || others.contains(response.status) else {
      throw ClientError.unexpectedStatus(code: response.status, body: response.text.trimmed)
    }
    return response
  }

  /// Sends a request and streams the response body. Requires status 200.
  public func stream(_ request: APIRequest) async throws -> BodyStream {
    let wire = wireRequest(for: request)
    let stream: (head: APIResponse, body: BodyStream)
    do {
      stream = try await transport.stream(wire)
    } catch {
      if Task.isCancelled { throw CancellationError() }
      throw ClientError.noResponse(method: request.method, url: wire.url, cause: ConnectionFailure(ofRequest: error))
    }
    guard stream.head.status == 200 else {
      var text: [UInt8] = []
      for try await piece in stream.body where text.count < 64 * 1024 { text += piece }
      throw ClientError.unexpectedStatus(code: stream.head.status, body: String(decoding: text, as: UTF8.self).trimmed)
    }
    return stream.body
  }

  private func wireRequest(for request: APIRequest) -> WireRequest {
    let address = configuration.address
    let prefix = address.pathPrefix.isEmpty ? "" : "/" + address.pathPrefix
    var query = request.query
    for (name, value) in [
      ("dc", configuration.datacenter), ("ns", configuration.namespace), ("partition", configuration.partition),
    ] {
      if let value, !value.isEmpty, !query.contains(where: { $0.name == name }) { query.append((name, value)) }
    }
    // Sorted by name, so that equal requests have equal URLs.
    let text = query.sorted { $0.name < $1.name }
      .map { PercentEncoding.query($0.name) + "=" + PercentEncoding.query($0.value) }.joined(separator: "&")
    var headers = request.headers
    if let token = request.token ?? token, !token.isEmpty { headers.append(("X-Consul-Token", token)) }
    return WireRequest(
      method: request.method,
      origin: address.origin,
      path: prefix + PercentEncoding.path(request.path) + (text.isEmpty ? "" : "?" + text),
      headers: headers, body: request.body, timeout: request.timeout,
      isBlocking: query.contains { $0.name == "index" || $0.name == "hash" })
  }
}
