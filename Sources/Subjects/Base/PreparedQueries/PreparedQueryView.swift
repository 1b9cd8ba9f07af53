import Model
import ProconsulKernel
import ProconsulRoutes

/// Query metadata, which prepared query responses repeat in the body.
struct PreparedQueryMeta {
  /// For the headers. Results have no index, so they do not support blocking.
  let head: QueryMeta
  private let consistency: QueryOptions.Consistency
  private let isFiltered: Bool

  init<Reply>(_ answer: Answer<Reply>, _ options: QueryOptions, _ exchange: Exchange) {
    var head = exchange.meta(answer, options)
    head.index = 1
    self.head = head
    isFiltered = answer.isFiltered
    consistency = options.consistency
  }

  func encodeMembers(_ writer: inout JSONWriter) {
    let nanoseconds = head.lastContact &* 1_000_000
    writer.queryMeta(
      index: head.index, lastContact: nanoseconds, knownLeader: head.knownLeader, consistency: consistency,
      isFiltered: isFiltered)
  }
}

extension PreparedQueryResult {
  func encodeJSON(_ writer: inout JSONWriter, _ meta: PreparedQueryMeta) {
    writer.beginObject()
    writer.member("Service")
    writer.string(query.service.service)
    if writer.showsZeroOptInFields {
      writer.member("Namespace")
      writer.string(query.service.scope.namespace)
      writer.member("Partition")
      writer.string(query.service.scope.partition)
    }
    writer.member("Nodes")
    writer.array(instances) { $1.encodeRaw(&$0) }
    writer.member("DNS")
    query.dns.encodeJSON(&writer)
    writer.member("Datacenter")
    writer.string(datacenter)
    writer.member("PeerName")
    writer.string(peer)
    writer.member("Failovers")
    writer.integer(failovers)
    meta.encodeMembers(&writer)
    writer.endObject()
  }
}

extension ServiceInstance {
  /// With `null` for lists that are empty.
  fileprivate func encodeRaw(_ writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("Node")
    node.encodeJSON(&writer)
    writer.member("Service")
    service.value.encodeJSON(&writer, .nullLists)
    writer.member("Checks")
    if checks.isEmpty { writer.null() } else { writer.array(checks) { $1.value.encodeJSON(&$0, .nullLists) } }
    writer.endObject()
  }
}
