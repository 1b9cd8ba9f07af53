import NIOCore
import Synchronization

/// The servers of a client agent. The first one receives all requests until it fails (wire/rpc.md, section 5).
package final class ServerList: Sendable {
  private struct State {
    var addresses: [String] = []
    /// Servers that were replaced, and until when calls to their datacenter prefer the others.
    var avoided: [String: NIODeadline] = [:]
    var shortcut = LeaderShortcut()
  }

  private static let avoidanceTime = TimeAmount.seconds(30)

  private let state: Mutex<State>
  /// The pending calls and streams on these servers and on those of other datacenters.
  let users = ServerUsers()
  private let hasConsul = Atomic(true)

  /// - Parameter addresses: `host:port` of each server, in any order.
  package init(_ addresses: [String] = []) { state = Mutex(State(addresses: addresses.shuffled())) }

  /// All servers, the active one first.
  package var addresses: [String] { state.withLock { $0.addresses } }

  var first: String? { state.withLock { $0.addresses.first } }

  /// The server for a call that only the leader can execute.
  func forLeaderCall() -> String? { state.withLock { $0.shortcut.takeCall() ?? $0.addresses.first } }

  func withShortcut<Result: Sendable>(_ body: (inout LeaderShortcut, _ servers: [String]) -> Result) -> Result {
    state.withLock { body(&$0.shortcut, $0.addresses) }
  }

  /// Whether any server of the datacenter may run Consul. This is kept on servers, too.
  package var includesConsul: Bool {
    get { hasConsul.load(ordering: .relaxed) }
    set { hasConsul.store(newValue, ordering: .relaxed) }
  }

  /// Updates the set of servers. Known servers keep their order.
  package func update(_ addresses: [String]) {
    state.withLock { state in
      let wanted = Set(addresses)
      let known = state.addresses.filter(wanted.contains)
      let new = wanted.subtracting(known).shuffled()
      guard !new.isEmpty || known.count != state.addresses.count else { return }
      // At random positions: at the end, new servers would receive no requests.
      state.addresses = new.reduce(into: known) { $0.insert($1, at: Int.random(in: 0...$0.count)) }
    }
  }

  /// Moves a failed server to the end.
  func failed(_ address: String) {
    state.withLock { state in
      state.shortcut.failed(address)
      guard state.addresses.first == address, state.addresses.count > 1 else { return }
      state.addresses.append(state.addresses.removeFirst())
    }
  }

  /// Sends new calls to `better` instead of `address`.
  func replace(_ address: String, by better: String) {
    let now = NIODeadline.now()
    state.withLock { state in
      state.avoided = state.avoided.filter { $0.value > now && $0.key != better }
      state.shortcut.failed(address)
      state.avoided[address] = now + Self.avoidanceTime
      guard state.addresses.first == address, state.addresses.contains(better) else { return }
      state.addresses = [better] + state.addresses.filter { $0 != better && $0 != address } + [address]
    }
  }

  /// The servers that were not replaced lately, or all if there are no others.
  func preferred(among addresses: [String]) -> [String] {
    let now = NIODeadline.now()
    let preferred = state.withLock { state in addresses.filter { state.avoided[$0, default: now] <= now } }
    return preferred.isEmpty ? addresses : preferred
  }

  /// A new random order, which keeps the load of many agents balanced when servers come and go.
  func shuffled() -> [String] { addresses.shuffled() }

  /// Adopts a new order if the set of servers is still the same.
  func adopt(_ order: [String]) {
    state.withLock { state in
      guard Set(order) == Set(state.addresses) else { return }
      state.addresses = order
    }
  }
}
