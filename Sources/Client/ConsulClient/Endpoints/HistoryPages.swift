import Model

/// The servers no longer have the changes after an index, or a value was purged. Read the current state again, and
/// continue from its index.
public struct HistoryGone: Error, Equatable, CustomStringConvertible {
  /// The oldest index that a request can name.
  public var oldestIndex: UInt64
  public var description: String
}

/// One page of a longer list.
public struct KVPage<Element: Sendable>: Sendable {
  public var elements: [Element]
  /// The index up to which the changes are complete, or at which the keys were read.
  public var index: UInt64
  public var hasMore: Bool
  /// Identifies the history that `index` belongs to. A restore changes it. Nil from servers older than release 0.4.
  public var history: String?
}

extension QueryOptions {
  func waiting(after index: UInt64) -> QueryOptions {
    var options = self
    options.waitIndex = index
    return options
  }
}

extension ConsulClient {
  /// Reads the page of a change feed that follows `index`.
  func changes<Element>(
    at request: APIRequest, _ index: UInt64, _ history: String?, _ limit: Int?, _ element: (Dynamic) throws -> Element
  ) async throws -> KVPage<Element> {
    var request = request
    if index == 0 { request.add("index", "0") }
    if let history { request.add("history", history) }
    return try await page(request, limit: limit, element)
  }

  func page<Element>(
    _ request: APIRequest, limit: Int?, _ element: (Dynamic) throws -> Element
  ) async throws -> KVPage<Element> {
    var request = request
    if let limit { request.add("limit", String(limit)) }
    let response = try await performUnlessGone(request)
    return KVPage(
      elements: try response.list().map(element), index: response.metadata.index,
      hasMore: response.header("X-Consul-More") == "true", history: response.header("X-Consul-History"))
  }

  func performUnlessGone(_ request: APIRequest, orStatus other: Int = 200) async throws -> APIResponse {
    let response = try await perform(request, orStatus: 410, other)
    guard response.status == 410 else { return response }
    let oldest = response.header("X-Consul-Oldest-Index").flatMap { UInt64($0) }
    throw HistoryGone(oldestIndex: oldest ?? 0, description: response.text.trimmed)
  }
}
