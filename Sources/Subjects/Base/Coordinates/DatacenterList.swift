import Model
package import NIOCore
package import ProconsulKernel

/// The names of all datacenters, as a query to the agent's cache.
package struct DatacenterList: CacheQuery {
  package static var canBlock: Bool { false }
  /// The list needs no token, so all callers share one entry.
  package static var options: QueryOptions { QueryOptions(in: .default) }

  private let directory: any DatacenterDirectory

  package init(_ directory: any DatacenterDirectory) { self.directory = directory }

  package static func == (a: DatacenterList, b: DatacenterList) -> Bool { true }
  package func hash(into hasher: inout Hasher) {}

  package func fetch(
    from backend: any Backend, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<[String]>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    directory.datacenters(on: loop).whenComplete { result in
      completion(result.map { Answer(value: $0, index: 1) }.mapError(ServerError.init(any:)))
    }
    return nil
  }

  package var storedName: (method: String, arguments: [UInt8]) { ("Catalog.ListDatacenters", []) }
  package static func stored(_ reply: [String]) -> [UInt8]? { reply.packed }
  package static func reply(stored bytes: [UInt8]) -> [String]? { try? [String](packed: bytes) }
  package var blankReply: [String]? { [] }

  package func corrected(_ reply: [String], by knowledge: LocalKnowledge) -> [String]? {
    reply.isEmpty ? [knowledge.node.value.datacenter] : nil
  }
}
