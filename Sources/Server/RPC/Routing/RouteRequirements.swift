import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel

/// What a request requires of the server that executes it.
struct RouteRequirements: Sendable {
  var method: String
  var datacenter: String
  var isRead: Bool
  /// Any server may answer from its own state.
  var isStale = false
  /// The contacted server answers, leader or not.
  var isForAnyServer = false
  /// Whether the request is held until a server can execute it. Questions about the leader are answered immediately.
  var isHeldWithoutLeader = true
  /// How long the request itself may block.
  var blockingTime: TimeAmount?
  /// When a blocking query began, and the wait that it asked for.
  private(set) var wait: (start: NIODeadline, asked: GoDuration)?
  /// Whether the call never fails over. During a restore, all followers lose contact with the leader for a while.
  var staysAtServer = false

  /// Whether the request is safe to execute twice.
  var isRepeatable: Bool { isRead || method == SessionRenew.method }

  /// The remaining wait of a blocking query that restarts on another server; nil if it has only just started.
  var remainingWait: GoDuration? {
    guard let wait else { return nil }
    let elapsed = NIODeadline.now() - wait.start
    return elapsed < .milliseconds(100) ? nil : BlockingTime.remaining(of: wait.asked, after: elapsed)
  }

  /// The options for the next attempt.
  func continuing(_ options: QueryOptions) -> QueryOptions {
    var options = options
    options.maxTime = remainingWait ?? options.maxTime
    return options
  }

  init(write method: String, datacenter: String) {
    self.method = method
    self.datacenter = datacenter
    isRead = false
  }

  /// A request that any server of the datacenter can execute; "" for this one.
  ///
  /// - Parameter isRead: whether it may be executed twice.
  init(anyServer method: String, datacenter: String, isRead: Bool = true) {
    self.init(write: method, datacenter: datacenter)
    self.isRead = isRead
    isForAnyServer = true
  }

  /// A question about the servers, answered by the leader. With `stale`, any server answers, even if it has not heard from a
  /// leader since it started: operators use this to inspect a cluster without one.
  init(aboutServers method: String, _ options: QueryOptions) {
    self.init(method, options)
    isForAnyServer = isStale
  }

  init(_ method: String, _ options: QueryOptions) {
    self.method = method
    datacenter = options.datacenter
    isRead = true
    isStale = options.consistency == .stale
    guard options.minIndex > 0 else { return }
    blockingTime = BlockingTime.limit(options.maxTime)
    wait = (.now(), options.maxTime)
  }
}

/// Where a request can be executed now.
enum Destination: Sendable, Equatable {
  case local
  /// The server with this RPC address.
  case server(String)
  /// Nowhere at present; worth retrying.
  case unavailable(ServerError)
  /// Nowhere.
  case refused(ServerError)
}

/// Why a request failed, by where it was attempted.
enum RouteError: Error, Equatable {
  case local(ServerError)
  case remote(RPCError)

  /// Whether a retry may succeed and cannot execute the request twice (wire/rpc.md, section 7.1).
  ///
  /// - Parameter byClient: a client can choose another server when one is over its limit; a server cannot choose another
  ///   leader.
  func allowsRetry(of requirements: RouteRequirements, byClient: Bool) -> Bool {
    switch self {
    case .local(.noLeader): true
    case .local: false
    case .remote(.connecting): true
    case .remote(.broken): requirements.isRepeatable
    case .remote(.remote(let error)):
      switch error.meaning {
      case .noLeader: true
      case .rateLimited(let elsewhere), .overloaded(let elsewhere): elsewhere == byClient
      case .shuttingDown: requirements.isRepeatable
      default: error.asksForRetry || (requirements.isRead && error.isLostConnection)
      }
    case .remote: false
    }
  }

  /// Whether the server was unreachable, so that another one may be tried.
  func isConnectionFailure(for requirements: RouteRequirements) -> Bool {
    switch self {
    case .remote(.connecting): true
    case .remote(.broken): requirements.isRepeatable
    default: false
    }
  }

  var serverError: ServerError {
    switch self {
    case .local(let error): error
    case .remote(let error): ServerError(error)
    }
  }

  /// The error for the caller of a forwarded request.
  var failure: RPCFailure {
    switch self {
    case .local(let error): RPCFailure(error)
    case .remote(let error): RPCFailure(forwarded: error)
    }
  }
}
