import Model
import ProconsulMeshRules
import ProconsulProxyConfiguration
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

extension Catalog {
  static func keepingConfigHistory(_ rule: RetentionRule = ConfigHistorySettings().rule) -> Catalog {
    let catalog = Catalog()
    catalog.store.write { $0.tables.keepHistory(of: ConfigChange.self, [rule]) }
    return catalog
  }

  var context: WriteContext {
    var components = Components()
    components[MeshPreviewer.self] = MeshPreview.effects
    return WriteContext(state: state, datacenter: "dc1", components: components)
  }

  /// Applies the command as other servers do: from its bytes in the log.
  func commit(_ prepared: PreparedWrite<ConfigReport>) throws -> ConfigReport {
    switch prepared {
    case .immediate(let report): return report
    case .command(let command, let reply): return try reply(apply(try Subjects.commands.decode(command.encode())))
    case .asynchronous: throw ServerError.invalid("the write is not prepared")
    }
  }

  @discardableResult
  func applyAll(_ texts: [String], _ change: (inout ConfigApply) -> Void = { _ in }) throws -> ConfigReport {
    var apply = ConfigApply(texts)
    change(&apply)
    return try commit(apply.planned(context))
  }

  @discardableResult
  func rollBack(_ index: UInt64, _ change: (inout ConfigRollback) -> Void = { _ in }) throws -> ConfigReport {
    var rollback = ConfigRollback()
    rollback.index = index
    change(&rollback)
    return try commit(rollback.planned(context))
  }

  /// What the authors of the entries have written.
  var configuration: [String] { entries.map(\.authored.record.json) }
}

extension ConfigApply {
  init(_ texts: [String]) {
    self.init()
    body = Bytes(Array(#"{"Entries": [\#(texts.joined(separator: ","))]}"#.utf8))
  }

  mutating func prune(set: String) {
    options.set = set
    prunes = true
  }
}

extension ConfigReport {
  var problemText: String { (problems.map(\.sentence) + [refusal?.text].compactMap(\.self)).joined(separator: "\n") }
}

func speaking(_ name: String, _ protocol: String, meta: String = "{}") -> String {
  #"{"Kind": "service-defaults", "Name": "\#(name)", "Protocol": "\#(`protocol`)", "Meta": \#(meta)}"#
}

func redirecting(_ name: String, to other: String) -> String {
  #"{"Kind": "service-resolver", "Name": "\#(name)", "Redirect": {"Service": "\#(other)"}}"#
}

func admitting(_ destination: String, _ sources: [(name: String, action: String)]) -> String {
  let listed = sources.map { #"{"Name": "\#($0.name)", "Action": "\#($0.action)"}"# }.joined(separator: ",")
  return #"{"Kind": "service-intentions", "Name": "\#(destination)", "Sources": [\#(listed)]}"#
}
