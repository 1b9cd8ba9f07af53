package import Model

/// An instance as filter expressions see it: `Node`, `Service` and `Checks`.
package struct HealthEntry: Filterable {
  let instance: ServiceInstance

  package init(_ instance: ServiceInstance) { self.instance = instance }

  package static var filterMembers: [(name: String, shape: Shape)] {
    [
      ("Node", .record(Node.schema.fields)), ("Service", .record(NodeService.schema.fields)),
      ("Checks", .records(HealthCheck.schema.fields)),
    ]
  }

  package func filterMember(_ index: Int) -> Selected {
    switch index {
    case 0: .record(instance.node.value)
    case 1: .record(instance.service.value)
    default: .records(instance.checks.map(\.value))
    }
  }
}

extension ServiceInstance {
  package func encodeHealth(_ writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("Node")
    node.encodeJSON(&writer)
    writer.member("Service")
    service.encodeJSON(&writer)
    writer.member("Checks")
    writer.beginArray()
    for check in checks { check.encodeJSON(&writer) }
    writer.endArray()
    writer.endObject()
  }
}

extension [ServiceInstance] {
  /// Whether all checks of all instances pass, as they nearly always do.
  ///
  /// It retains no row. The processor can then load all of them at the same time, which is most of the cost.
  package var arePassing: Bool {
    let passing = CheckStatus.passing.rawValue
    return withUnsafeBufferPointer { instances in
      instances.indices.allSatisfy { place in
        instances[place].checks.withUnsafeBufferPointer { checks in
          checks.indices.allSatisfy { checks[$0].value.status == passing }
        }
      }
    }
  }
}
