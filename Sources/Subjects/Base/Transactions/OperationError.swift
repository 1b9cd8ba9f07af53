import Model
import ProconsulSubjectAPI

/// Why an operation of a transaction failed.
enum OperationError: Error, Equatable, CustomStringConvertible {
  /// The object of an operation.
  enum Subject: Equatable, CustomStringConvertible {
    case key(String)
    /// By name, or by id if the operation used it.
    case node(String)
    case service(id: String, node: String)
    case check(id: String, node: String)

    var description: String {
      switch self {
      case .key(let key): "key \(key.goQuoted)"
      case .node(let name): "node \(name.goQuoted)"
      case .service(let id, let node): "service \(id.goQuoted) on node \(node.goQuoted)"
      case .check(let id, let node): "check \(id.goQuoted) on node \(node.goQuoted)"
      }
    }
  }

  enum Kind: String { case kv = "KV", node, service, check, session }

  case missing(Subject)
  case exists(Subject)
  /// The stored object has changed since the given index.
  case staleSet(Subject)
  case staleDelete(Subject)
  case indexOfMissingKey(String)
  case indexDiffers(key: String, current: UInt64, expected: UInt64)
  case sessionOfMissingKey(String)
  case sessionDiffers(key: String, current: String, expected: String)
  case locked(key: String)
  case notLocked(key: String)
  case missingService
  case incompleteService
  case incompleteNode
  /// A check without a node or an id.
  case incompleteCheck
  case unknownVerb(Kind, String)
  /// The operation has no known type.
  case empty
  case state(StateError)

  var description: String {
    switch self {
    case .missing(let subject): MatchedPhrase.Txn.missing(subject.description)
    case .exists(let subject): MatchedPhrase.Txn.exists(subject.description)
    case .staleSet(let subject): MatchedPhrase.Txn.stale("set", subject.description)
    case .staleDelete(let subject): MatchedPhrase.Txn.stale("delete", subject.description)
    case .indexOfMissingKey(let key): MatchedPhrase.Txn.checkOfMissingKey(key, field: "index")
    case .indexDiffers(let key, let current, let expected):
      MatchedPhrase.Txn.indexDiffers(key: key, current: current, expected: expected)
    case .sessionOfMissingKey(let key): MatchedPhrase.Txn.checkOfMissingKey(key, field: "session")
    case .sessionDiffers(let key, let current, let expected):
      MatchedPhrase.Txn.sessionDiffers(key: key, current: current, expected: expected)
    case .locked(let key): "cannot lock key \(key.goQuoted): another session holds it"
    case .notLocked(let key):
      "cannot unlock key \(key.goQuoted): the session does not hold its lock"
    case .missingService: MatchedPhrase.missingService
    case .incompleteService: "the service has no name: set Service.Service"
    case .incompleteNode: MatchedPhrase.Recorded.nodeRequired
    case .incompleteCheck: "the check is incomplete: set Node and CheckID"
    case .unknownVerb(let kind, let verb): MatchedPhrase.Txn.unknownVerb(verb, kind: kind.rawValue)
    case .empty: "unknown operation"
    case .state(let error): error.reason
    }
  }
}
