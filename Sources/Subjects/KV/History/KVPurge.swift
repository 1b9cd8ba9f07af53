import Model
import ProconsulKernel
import ProconsulStore

/// Removes the former values of a key, or of all below a prefix, from the history of every server. It is its own log command.
package struct KVPurge: Record, WriteRequest, RPCWriteRequest {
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

  package func prepare(_ context: WriteContext) -> PreparedWrite<Bool> {
    .command(Command(KVPurge(keys))) { (result) throws(ServerError) in
      try result.success(prefix: MatchedPhrase.applyFailed)
    }
  }

  package var request: KVPurge { self }
  package init(request: KVPurge) { self = request }
  package typealias Response = RPCEmpty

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
    transaction.purgeHistory(of: keys)
    return .done
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(isPrefix ? .keyWritePrefix(key) : .keyWrite(key))]
  }
}
