import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import Model
import ProconsulRoutes

/// `/v1/partition…`
extension Endpoints {
  static let partitions: [Endpoint] = [
    Endpoint(
      "/v1/partitions", [.needsTenancy, .metaOnFailure],
      Route(
        .get, .servers, in: .datacenter, PartitionRoutes.list,
        doc: .init(
          "Lists admin partitions with their usage.", needs: "operator:read, or any permission in the partition",
          isAddition: true))),
    Endpoint(
      "/v1/partition", .needsTenancy,
      Route(
        .put, .servers { _, _ in .operatorWrite }, in: .datacenter, PartitionRoutes.write,
        doc: .init("Creates the admin partition in the body.", needs: "operator:write", isAddition: true))),
    Endpoint(
      "/v1/partition/", [.needsTenancy, .metaOnFailure, .essentialUpdates],
      Route(
        .get, .servers, in: .datacenter, PartitionRoutes.read,
        doc: .init(
          "Shows an admin partition with its usage.", suffix: ":name",
          needs: "operator:read, or any permission in the partition", isAddition: true)),
      Route(
        .put, .servers { _, _ in .operatorWrite }, in: .datacenter, PartitionRoutes.write,
        doc: .init(
          "Creates or replaces an admin partition.", suffix: ":name", needs: "operator:write", isAddition: true)),
      Route(
        .delete, .servers { _, _ in .operatorWrite }, in: .datacenter, PartitionRoutes.delete,
        doc: .init(
          "Deletes an admin partition with all that it holds.", suffix: ":name", needs: "operator:write",
          isAddition: true))),
  ]
}

private enum PartitionRoutes {
  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(PartitionList(), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value) { $1.encodeJSON(&$0) }
    }
  }

  static func read(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let name = try name(in: request)
    exchange.read(PartitionRead(name: name), options) { answer in
      guard let partition = answer.value else {
        return exchange.fail(.notFound("There is no partition \(name.goQuoted)"), meta: exchange.meta(answer, options))
      }
      exchange.json(exchange.head(answer, options)) { partition.encodeJSON(&$0) }
    }
  }

  static func write(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var partition = try request.decode(Partition.self, DecodingContext(.registration, refusesUnknown: true))
    if !request.suffix.isEmpty {
      guard partition.name.isEmpty || partition.name.isSameName(as: request.suffix) else {
        throw .badRequest("The body's Name differs from the one in the path; a partition cannot be renamed")
      }
      partition.name = request.suffix
    }
    if let problem = PartitionWrite.problem(of: partition) { throw .badRequest(problem) }
    exchange.write(PartitionWrite(partition: partition), datacenter: request.datacenter) { stored in
      exchange.json { stored.encodeJSON(&$0) }
    }
  }

  static func delete(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.write(PartitionDelete(name: try name(in: request)), datacenter: request.datacenter) { exchange.empty() }
  }

  private static func name(in request: borrowing Request) throws(HTTPError) -> String {
    if request.suffix.isEmpty { throw .badRequest("The path names no partition; append its name") }
    return request.suffix
  }
}
