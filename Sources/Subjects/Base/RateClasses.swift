package import Model
package import ProconsulKernel
package import ProconsulStore

// Decides which writes of keys, sessions, config entries and the catalog still pass after a namespace has used up its
// write rate.

extension KVSRequest {
  package func rateClass(in state: StateSnapshot) -> RateClass { state.rateClass(of: op, on: dirEnt) }
}

extension SessionRequest {
  package func rateClass(in state: StateSnapshot) -> RateClass {
    op == "destroy" && state.session(session.id).value != nil ? .relief : .ordinary
  }
}

extension RegisterRequest {
  /// An agent sends the instance and its other checks along with a check that has changed.
  package func rateClass(in state: StateSnapshot) -> RateClass {
    if let service, state.service(service.id, node: node) == nil { return .ordinary }
    let classes = checkRows.map(state.rateClass(ofSetting:))
    // Two checks that swap their states must not get around the limit.
    return classes.contains(.health) ? .health : classes.contains(.relief) ? .relief : .ordinary
  }
}

extension DeregisterRequest {
  package func rateClass(in state: StateSnapshot) -> RateClass {
    if !serviceID.isEmpty { return state.service(serviceID, node: node) == nil ? .ordinary : .relief }
    if !checkID.isEmpty { return state.check(checkID, node: node) == nil ? .ordinary : .relief }
    return state.node(named: node) == nil ? .ordinary : .relief
  }
}

extension ConfigEntryRequest {
  package func rateClass(in state: StateSnapshot) -> RateClass {
    if op == ConfigEntryOp.delete.rawValue {
      return state.tables.configEntry(entry.kind, entry.name) == nil ? .ordinary : .relief
    }
    return entry.kind == .serviceIntentions || op == ConfigEntryOp.deleteIfUnchanged.rawValue ? .permissions : .ordinary
  }
}

extension IntentionRequest {
  package func rateClass(in state: StateSnapshot) -> RateClass { .permissions }
}

extension TxnRequest {
  /// A transaction may fail and change nothing, so it is never exempt from the limit.
  package func rateClass(in state: StateSnapshot) -> RateClass {
    let isOrdinary = ops.lazy.filter(\.isWrite).contains { op in
      let state = state.in(op.scope)
      if let kv = op.kv { return state.rateClass(of: kv.verb, on: kv.dirEnt) == .ordinary }
      if let check = op.check?.value {
        return !Self.deletes(check.verb) && state.rateClass(ofSetting: check.check) == .ordinary
      }
      return op.session == nil && !Self.deletes(op.service?.value.verb ?? op.node?.value.verb ?? "")
    }
    return isOrdinary ? .ordinary : .health
  }

  private static func deletes(_ verb: String) -> Bool { [.delete, .deleteCAS].contains(CatalogVerb(rawValue: verb)) }
}

extension StateSnapshot {
  fileprivate func rateClass(of operation: String, on entry: KVEntry) -> RateClass {
    let stored = tables.kv[exact: entry.key]?.value
    // A holder leaves a semaphore by removing itself from a list.
    if let stored, operation == KVOp.cas.rawValue, stored.flags == KVEntry.semaphoreFlags,
      entry.value.count < stored.value.count
    {
      return .health
    }
    let relieves =
      switch KVOp(rawValue: operation) {
      case .unlock: !entry.session.isEmpty && stored?.session == entry.session
      case .delete: stored != nil
      case .deleteCAS: stored?.modifyIndex == entry.modifyIndex
      case .deleteTree: tables.kv.rows.newest(prefix: .exact(entry.key)) > 0
      default: false
      }
    return relieves ? .relief : .ordinary
  }

  fileprivate func rateClass(ofSetting new: HealthCheck) -> RateClass {
    let old = (new.serviceID.isEmpty ? self.in(scope.defaultNamespace) : self).check(new.checkID, node: new.node)?.value
    guard let old else { return new.health == .passing ? .ordinary : .health }
    return new.health > old.health ? .relief : new.health < old.health ? .health : .ordinary
  }
}
