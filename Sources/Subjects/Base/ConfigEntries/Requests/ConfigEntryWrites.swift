package import Model
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore
package import ProconsulTelemetry

/// Creates or replaces a config entry. Returns false if a check-and-set failed.
package struct ConfigEntryApply: NamespacedWrite {
  package static let method = "ConfigEntry.Apply"
  package static let duration = RequestMetrics.duration("config_entry.apply")
  package var entry: ConfigEntry
  /// The modify index for a check-and-set, where 0 requires a new entry; nil for an unconditional write.
  package var expectedIndex: UInt64?

  package init(_ entry: ConfigEntry, expectedIndex: UInt64? = nil) {
    self.entry = entry
    self.expectedIndex = expectedIndex
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    var request = ConfigEntryApply(try entry.checked(context), expectedIndex: expectedIndex).request
    request.datacenter = context.datacenter
    request.token = try context.author().logged
    return .command(Command(request)) { (result) throws(ServerError) in try result.success(prefix: "") }
  }

  /// In a secondary datacenter, entries come from the primary.
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }
  package var forwardedFeatures: [LogFeature] { entry.features + DroppedFields.features(of: entry) }

  package var request: ConfigEntryRequest {
    var entry = entry
    entry.record.common.modifyIndex = expectedIndex ?? 0
    return ConfigEntryRequest(expectedIndex == nil ? .upsert : .upsertIfUnchanged, entry)
  }

  package init(request: ConfigEntryRequest) throws(ServerError) {
    switch ConfigEntryOp(rawValue: request.op) {
    case .upsert: self.init(request.entry)
    case .upsertIfUnchanged: self.init(request.entry, expectedIndex: request.entry.modifyIndex)
    default: throw .invalid("unknown config entry operation \"\(request.op)\"")
    }
  }

  package typealias Response = Bool
}

extension ConfigEntry {
  /// The entry as it would be stored in the write's namespace.
  package func checked(_ context: WriteContext) throws(ServerError) -> ConfigEntry {
    let isForAll = scope.isAllNamespaces && context.state.scope.isDefaultNamespace
    let checked = try self.checked(
      in: !context.hasTenancy ? nil : isForAll ? context.state.scope.allNamespaces : context.state.scope)
    // The services of a namespace that does not exist would get no virtual IPs.
    if checked.kind == .terminatingGateway,
      let missing = checked.otherScopes.sorted().first(where: {
        !$0.isAllNamespaces && !context.state.tables.isWritable($0)
      })
    {
      try context.require(.meshWrite)
      throw .invalid("there is no namespace \"\(missing)\": create it first")
    }
    return checked
  }

  /// The entry, normalized and validated.
  /// - Parameter scope: nil without namespaces.
  /// - Throws: `ServerError.invalid` for an entry that breaks a rule.
  package func checked(in scope: Scope? = nil) throws(ServerError) -> ConfigEntry {
    if kind == .boundAPIGateway {
      throw .permissionDenied("the leader maintains this kind: edit the api-gateway entry or its routes instead")
    }
    do throws(ConfigEntryError) {
      return try prepared(CertificateFacts(), in: scope)
    } catch {
      throw .invalid(error.description)
    }
  }
}

/// Deletes a config entry. Returns false if a check-and-set failed; a missing entry is not an error.
package struct ConfigEntryDelete: NamespacedWrite {
  package static let method = "ConfigEntry.Delete"
  package static let duration = RequestMetrics.duration("config_entry.delete")
  package var kind: ConfigEntryKind
  package var name: String
  /// The modify index for a check-and-set; nil for an unconditional deletion.
  package var expectedIndex: UInt64?

  package init(_ kind: ConfigEntryKind, _ name: String, expectedIndex: UInt64? = nil) {
    self.kind = kind
    self.name = name
    self.expectedIndex = expectedIndex
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    if kind == .boundAPIGateway {
      throw .permissionDenied("the leader maintains this kind: edit the api-gateway entry or its routes instead")
    }
    if kind == .proxyDefaults, let only = kind.onlyName, name != only {
      throw .invalid("this kind has no entry \(name.goQuoted): its only name is \(only.goQuoted)")
    }
    if kind.isShared(name), !context.state.scope.isDefaultNamespace {
      throw .invalid("this entry applies to all namespaces: delete it in the default namespace")
    }
    if context.state.configEntry(kind, name).value == nil {
      try context.require(kind.writePermission(name))
      return .immediate(true)
    }
    var request = self.request
    request.datacenter = context.datacenter
    request.token = try context.author().logged
    return .command(Command(request)) { (result) throws(ServerError) in try result.success(prefix: "") }
  }

  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }

  /// A release without the condition would delete the entry in any case.
  package var forwardedFeatures: [LogFeature] {
    expectedIndex == nil ? [] : [LogFeature.operation(.deleteIfUnchanged)].compactMap { $0 }
  }

  package var request: ConfigEntryRequest {
    var record = kind.type.init()
    record.common.name = name
    record.common.modifyIndex = expectedIndex ?? 0
    return ConfigEntryRequest(expectedIndex == nil ? .delete : .deleteIfUnchanged, ConfigEntry(record))
  }

  package init(request: ConfigEntryRequest) {
    let isConditional = request.op == ConfigEntryOp.deleteIfUnchanged.rawValue
    self.init(
      request.entry.kind, request.entry.name, expectedIndex: isConditional ? request.entry.modifyIndex : nil)
  }

  package func response(_ reply: Bool) -> ConfigEntryDeleteResponse { ConfigEntryDeleteResponse(deleted: reply) }
  package func reply(_ response: ConfigEntryDeleteResponse) -> Bool { response.deleted }
}

/// Whether an entry was deleted.
package struct ConfigEntryDeleteResponse: Record {
  fileprivate var deleted = false

  package init() {}
  fileprivate init(deleted: Bool) { self.deleted = deleted }

  package static let schema = Schema<ConfigEntryDeleteResponse>("structs.ConfigEntryDeleteResponse") {
    $0.field("Deleted", \.deleted)
  }
}

extension ConfigEntryRequest: RPCWriteRequest {}
