package import Model
package import ProconsulKernel

/// Fires a user event.
package struct EventFireRequest: RPCReadRequest {
  package var datacenter = ""
  /// The name as users see it.
  package var name = ""
  /// The encoded event for gossip.
  package var payload = Bytes()
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<EventFireRequest>("structs.EventFireRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Name", \.name)
    $0.field("Payload", \.payload)
    $0.embed(\.options)
  }
}

package struct EventFireResponse: RPCReply {
  package var meta = RPCQueryMeta()

  package init() {}

  package static let schema = Schema<EventFireResponse>("structs.EventFireResponse") { $0.embed(\.meta) }
}
