package import Logging
package import Model
import ProconsulAuthorization
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// Removes the former values of a key, or of all below a prefix, from the history of every server. It is its own log command.
package struct KVPurge: Record, RPCWriteRequest, NamespacedWrite {
  package static let method = "KVS.PurgeHistory"

  package var datacenter = ""
  package var token = ""
  private var key = ""
  private var isPrefix = false

  package init() {}

  package init(_ keys: KeySelection) {
    key = keys.name
    isPrefix = keys.isPrefix
  }

  private var keys: KeySelection { KeySelection(key, isPrefix: isPrefix) }

  /// Other servers may keep more history than the leader, so the purge is logged even if nothing matches here.
  ///
  /// - Returns: whether a matching key, or a change of a matching key, exists.
  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    let tables = context.state.tables
    let exists = isPrefix ? tables.kv.rows.newest(prefix: keys.bytes) > 0 : tables.kv[keys.bytes] != nil
    let matches = exists || tables.keyHistory.hasChange(of: keys)
    var command = KVPurge(keys)
    command.token = try context.author().logged
    return .command(Command(command)) { (result) throws(ServerError) in
      try result.success(prefix: MatchedPhrase.applyFailed) && matches
    }
  }

  package var request: KVPurge { self }
  package init(request: KVPurge) { self = request }
  package func response(_ reply: Bool) -> Response { Response(isUnmatched: !reply) }
  package func reply(_ response: Response) -> Bool { !response.isUnmatched }

  package struct Response: Record {
    fileprivate var isUnmatched = false

    package init() {}
    fileprivate init(isUnmatched: Bool) { self.isUnmatched = isUnmatched }

    package static let schema = Schema<Response>("KeyPurgeResponse") { $0.field("Unmatched", \.isUnmatched) }
  }

  package static let schema = Schema<KVPurge>("KeyPurgeRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Key", \.key)
    $0.field("Recurse", \.isPrefix)
    $0.field("Token", \.token)
  }
}

extension KVPurge: RecordCommand {
  /// The last type below those of Consul Enterprise. Servers that keep no history may skip it.
  package static let commandType = CommandType(63, feature: nil, isIgnorable: true)

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.attribute(to: token)
    transaction.purgeHistory(of: keys)
    return .done
  }

  package func log(_ result: CommandResult, index: UInt64, to logger: Logger) {
    let accessor = CommandAuthor(logged: token)?.accessorID ?? ""
    logger.info(
      "purged the former values of keys",
      metadata: [isPrefix ? "prefix" : "key": "\(key)", "accessorID": "\(accessor)", "index": "\(index)"])
  }

  package func rateClass(in state: StateSnapshot) -> RateClass { .permissions }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(isPrefix ? .keyWritePrefix(key) : .keyWrite(key))]
  }
}
