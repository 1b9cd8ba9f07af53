// ProconsulNameLookup: the resolver of the executable on Linux. It needs none of the C library's NSS modules.
//
//     HostResolver ─▶ NameLookup ─▶ LookupDriver ─▶ HostsFile, LocalNames
//                                        ↕
//                                   NameSearch (pure) ─▶ ChannelPool ─▶ c-ares ─▶ name server
//
// c-ares sends one question to one server and reads the answer. What to ask whom is decided here, because c-ares 1.18 ignores the
// options `timeout`, `attempts` and `use-vc`, and gives up at the first search domain that fails.

package import NIOCore
package import ProconsulDialing
import ProconsulSystem
import Synchronization
import SystemPackage

/// Hands lookups to one thread, which starts with the first of them.
package final class NameLookup: LookupBackend {
  /// Where the configuration is. Only tests change this.
  struct Locations: Sendable {
    var hostsFile = "/etc/hosts"
    var settingsFile = "/etc/resolv.conf"
    var serverPort = 53
  }

  private struct State {
    var poller: Poller?
    var requests: [LookupRequest] = []
  }

  /// Between so many new lookups, answers are read, so that a burst of them does not overflow the sockets.
  private static let requestsPerRound = 64

  private let locations: Locations
  private let state = Mutex(State())

  package convenience init() { self.init(Locations()) }

  init(_ locations: Locations) { self.locations = locations }

  package func lookUp(_ host: String, until deadline: NIODeadline, _ completion: @escaping Completion) {
    do {
      try state.withLock { (state) throws(SystemError) in
        let poller = if let running = state.poller { running } else { try startThread() }
        state.poller = poller
        if state.requests.isEmpty { poller.wake() }
        state.requests.append(LookupRequest(host: host, deadline: deadline, completion: completion))
      }
    } catch {
      completion(.failure(LookupFailure(host: host, reason: .other(error.reason))))
    }
  }

  private func startThread() throws(SystemError) -> Poller {
    let poller = try Poller()
    guard let thread = SystemThread.start(name: "resolver", { self.run(poller) }) else {
      throw SystemError("start a thread", code: .resourceTemporarilyUnavailable)
    }
    thread.detach()
    return poller
  }

  private func run(_ poller: Poller) {
    let driver = LookupDriver(locations)
    while true {
      driver.advance(waitingWith: poller)
      let requests = state.withLock { state in
        let taken = Array(state.requests.prefix(Self.requestsPerRound))
        state.requests.removeFirst(taken.count)
        if !state.requests.isEmpty { poller.wake() }
        return taken
      }
      if !requests.isEmpty { driver.begin(requests) }
    }
  }
}

struct LookupRequest: Sendable {
  let host: String
  let deadline: NIODeadline
  let completion: LookupBackend.Completion
}
