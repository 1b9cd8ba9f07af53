import Model
import ProconsulKernel
import ProconsulStore

extension StateTransaction {
  mutating func apply(_ command: OpaqueCommand) throws(CommandError) {
    do throws(ProtobufError) {
      try attempt { (transaction) throws(ProtobufError) in try transaction.execute(command.change) }
    } catch {
      throw .malformedMessage(type: command.type, error)
    }
  }

  private mutating func execute(_ change: OpaqueChange) throws(ProtobufError) {
    switch change {
    case .peering(let peering, let secrets):
      if let peering { try put(peering, indexed: IndexName.peerings) }
      if let secrets { try execute(secrets) }
    case .deletePeering(let name): try deletePeering(named: name)
    case .terminatePeering(let id):
      guard var peering = tables.opaque[OpaqueRecord.key(.peering, id)]?.record else { return }
      peering.message.set(6, Self.terminated)
      try put(peering, indexed: IndexName.peerings)
    case .trustBundle(let bundle): try put(bundle, indexed: IndexName.trustBundles)
    case .deleteTrustBundle(let peer):
      if tables.opaque.remove(OpaqueRecord.key(.trustBundle, peer), owner: owner) != nil {
        bumpIndex(IndexName.trustBundles)
      }
    case .secrets(let change): try execute(change)
    case .resource(let resource, let version):
      if try !isStored(resource.key, version: version) { return }
      var resource = resource
      // Each write assigns a new version, which shows that the resource has changed.
      resource.message.set(3, String(index))
      store(resource)
    case .deleteResource(let key, let version):
      if try isStored(key, version: version) { tables.opaque.remove(key, owner: owner) }
    }
  }

  /// `PeeringState.TERMINATED`
  private static let terminated: UInt64 = 6

  /// Whether the stored resource has the required version; "" for any.
  private func isStored(_ resource: Key, version: String) throws(ProtobufError) -> Bool {
    if version.isEmpty { return true }
    return try tables.opaque[resource]?.record.message.text(3) == version
  }

  private mutating func deletePeering(named name: String) throws(ProtobufError) {
    for row in Array(tables.opaque.rows.values(prefix: OpaqueRecord.Kind.peering.prefix)) {
      let peering = row.record
      guard try peering.message.text(2).isSameName(as: name) else { continue }
      tables.opaque.remove(peering.key, owner: owner)
      tables.opaque.remove(OpaqueRecord.key(.peeringSecrets, try peering.message.text(1)), owner: owner)
      bumpIndex(IndexName.peerings)
    }
  }

  /// Stores a record with the index of the command and bumps the row `name` of the index table.
  private mutating func put(_ record: OpaqueRecord, indexed name: String) throws(ProtobufError) {
    var record = record
    let field = record.kind.createIndex
    let stored = tables.opaque[record.key]?.record
    record.message.set(field, try stored?.message.number(field) ?? index)
    record.message.set(field + 1, index)
    store(record)
    bumpIndex(name)
  }

  private mutating func execute(_ change: PeeringSecretsChange) throws(ProtobufError) {
    let key = OpaqueRecord.key(.peeringSecrets, change.peeringID)
    var message = tables.opaque[key]?.record.message ?? ProtobufFields()
    message.set(1, change.peeringID)
    var stream = try message.message(3) ?? ProtobufFields()
    switch change.step {
    case .generated(let secret):
      var token = ProtobufFields()
      token.set(1, secret.revealed)
      message.set(2, token)
    case .exchanged(let secret):
      message.set(2, nil)
      stream.set(2, secret.revealed)
      message.set(3, stream)
    case .promoted(let secret), .established(let secret):
      stream.set(1, secret.revealed)
      stream.set(2, "")
      message.set(3, stream)
    }
    store(try OpaqueRecord(.peeringSecrets, message))
  }

  /// Stores a record unchanged.
  mutating func store(_ record: OpaqueRecord) { tables.opaque.put(OpaqueRow(record), owner: owner) }
}
