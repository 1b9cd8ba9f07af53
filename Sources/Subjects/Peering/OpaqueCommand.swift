import Model
import ProconsulKernel
import ProconsulStore

/// A command about cluster peerings or resources. This program does not use them, but other servers of the cluster may: the
/// affected records are updated and included in snapshots.
package struct OpaqueCommand: LogCommand {
  package let type: UInt8
  /// The protobuf message in the log entry (wire/protobuf.md, `peering` and `storage.raft`).
  let body: [UInt8]
  let change: OpaqueChange

  package static let commandTypes = [35, 36, 37, 38, 39, 40, 42].map(commandType)
  package var commandType: CommandType { Self.commandType(type) }

  static func commandType(_ number: UInt8) -> CommandType {
    CommandType(number, feature: number == OpaqueRecord.Kind.resource.rawValue ? .resources : .peerings)
  }

  package init(type: UInt8, _ body: inout CommandBody) throws(CommandError) {
    let found: OpaqueChange?
    do throws(ProtobufError) {
      found = try OpaqueChange(type: type, ProtobufFields(body.bytes))
    } catch {
      throw .malformedMessage(type: type, error)
    }
    guard let found else { throw .commandWithoutChange(type: type) }
    self.type = type
    self.body = Array(body.bytes)
    change = found
  }

  package func encodeBody(_ writer: inout MessagePackWriter) { writer.raw(body) }

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    try transaction.apply(self)
    return .done
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }
}

/// The effect of such a command.
enum OpaqueChange: Sendable, Equatable {
  /// At least one of the two is set.
  case peering(OpaqueRecord?, PeeringSecretsChange?)
  case deletePeering(name: String)
  case terminatePeering(id: String)
  case trustBundle(OpaqueRecord)
  case deleteTrustBundle(peer: String)
  case secrets(PeeringSecretsChange)
  /// With the required version of the resource; "" for any.
  case resource(OpaqueRecord, version: String)
  case deleteResource(key: Key, version: String)

  /// Nil for a command without a change.
  init?(type: UInt8, _ request: ProtobufFields) throws(ProtobufError) {
    switch type {
    case 35:
      let peering = try OpaqueRecord(.peering, ifAny: request.message(1))
      let secrets = try PeeringSecretsChange(ifAny: request.message(2))
      if peering == nil, secrets == nil { return nil }
      self = .peering(peering, secrets)
    case 36: self = .deletePeering(name: try request.text(1))
    case 37: self = .terminatePeering(id: try request.text(1))
    case 38:
      guard let bundle = try OpaqueRecord(.trustBundle, ifAny: request.message(1)) else { return nil }
      self = .trustBundle(bundle)
    case 39: self = .deleteTrustBundle(peer: try request.text(1))
    case 40:
      guard let change = try PeeringSecretsChange(ifAny: request) else { return nil }
      self = .secrets(change)
    case 42:
      if let write = try request.message(2) {
        guard let resource = try OpaqueRecord(.resource, ifAny: write.message(1)) else { return nil }
        self = .resource(resource, version: try resource.message.text(3))
      } else if let deletion = try request.message(3) {
        guard let id = try deletion.message(1) else { return nil }
        self = .deleteResource(key: try OpaqueRecord.key(ofResource: id), version: try deletion.text(2))
      } else {
        return nil
      }
    default: return nil
    }
  }
}

/// A step of the secret exchange between two peered clusters.
struct PeeringSecretsChange: Sendable, Equatable {
  enum Step: Sendable, Equatable {
    /// A one-time token for another cluster was generated.
    case generated(establishment: Secret)
    /// The token was used and exchanged for a secret, which becomes active when the other cluster first uses it.
    case exchanged(pending: Secret)
    case promoted(active: Secret)
    /// This cluster has used the token of another one.
    case established(active: Secret)
  }

  let peeringID: String
  let step: Step

  /// Nil without a request or without a step.
  init?(ifAny request: ProtobufFields?) throws(ProtobufError) {
    guard let request else { return nil }
    let found: Step
    if let step = try request.message(2) {
      found = .generated(establishment: Secret(try step.text(1)))
    } else if let step = try request.message(3) {
      found = .exchanged(pending: Secret(try step.text(2)))
    } else if let step = try request.message(4) {
      found = .promoted(active: Secret(try step.text(1)))
    } else if let step = try request.message(5) {
      found = .established(active: Secret(try step.text(1)))
    } else {
      return nil
    }
    peeringID = try request.text(1)
    step = found
  }
}
