import NIOCore
import ProconsulCAres
import ProconsulDialing
import ProconsulSystem

/// A channel of c-ares that asks one server, and each question once. It has a UDP socket, and a TCP connection if an answer was
/// truncated. It must be kept until all of its questions have a reply.
final class ServerChannel {
  struct Route: Equatable {
    let server: String
    let port: Int
    let timeoutSeconds: Int
    let usesTCP: Bool
    let usesEDNS: Bool

    init(server: String, port: Int, _ settings: ResolverSettings) {
      self.server = server
      self.port = port
      timeoutSeconds = settings.timeoutSeconds
      usesTCP = settings.usesTCP
      usesEDNS = settings.usesEDNS
    }
  }

  private final class Question {
    let channel: ServerChannel
    let family: NameSearch.Family
    let completion: (NameSearch.Reply) -> Void

    init(_ channel: ServerChannel, _ family: NameSearch.Family, _ completion: @escaping (NameSearch.Reply) -> Void) {
      self.channel = channel
      self.family = family
      self.completion = completion
    }
  }

  private static let isLibraryReady = ares_library_init(ARES_LIB_INIT_NONE) == proconsul_ares_success
  /// In bytes. An answer of this size fits into a packet on any IPv6 link.
  private static let extendedPayloadMax: Int32 = 1232

  let route: Route
  private let handle: ares_channel
  private(set) var questionCount = 0
  /// Completions may ask further questions, so they run after c-ares has returned.
  private var deliveries: [() -> Void] = []

  init?(_ route: Route) {
    guard Self.isLibraryReady, let handle = Self.makeHandle(route) else { return nil }
    self.route = route
    self.handle = handle
    // c-ares knows no zones. Binding to the zone's interface has the same effect.
    let parts = route.server.split(separator: "%").map(String.init)
    if parts.count > 1 {
      ares_set_local_dev(handle, InterfaceAddress.all.first { "\($0.index)" == parts[1] }?.name ?? parts[1])
    }
    let address = parts[0].contains(":") ? "[\(parts[0])]" : parts[0]
    guard ares_set_servers_ports_csv(handle, "\(address):\(route.port)") == proconsul_ares_success else { return nil }
  }

  deinit { ares_destroy(handle) }

  private static func makeHandle(_ route: Route) -> ares_channel? {
    var options = ares_options()
    // Without the first flag, SERVFAIL and REFUSED would be reported as a refused connection.
    options.flags =
      ARES_FLAG_NOCHECKRESP | (route.usesTCP ? ARES_FLAG_USEVC : 0) | (route.usesEDNS ? ARES_FLAG_EDNS : 0)
    options.timeout = Int32(route.timeoutSeconds * 1000)
    options.tries = 1
    options.ednspsz = extendedPayloadMax
    let mask =
      ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_EDNSPSZ | ARES_OPT_LOOKUPS | ARES_OPT_RESOLVCONF
    // These two keep c-ares from reading the system's configuration. It copies them.
    return "b".withCString { lookups in
      "/dev/null".withCString { path in
        options.lookups = UnsafeMutablePointer(mutating: lookups)
        options.resolvconf_path = UnsafeMutablePointer(mutating: path)
        var handle: ares_channel?
        return ares_init_options(&handle, &options, mask) == proconsul_ares_success ? handle : nil
      }
    }
  }

  func ask(for name: String, _ family: NameSearch.Family, _ completion: @escaping (NameSearch.Reply) -> Void) {
    let (internetClass, type): (Int32, Int32) = (1, family == .ipv4 ? 1 : 28)
    questionCount += 1
    ares_query(
      handle, name, internetClass, type,
      { argument, status, _, bytes, count in
        guard let question = argument.map({ Unmanaged<Question>.fromOpaque($0).takeRetainedValue() }) else { return }
        question.channel.ended(
          question, status, UnsafeBufferPointer(start: bytes, count: bytes == nil ? 0 : Int(count)))
      }, Unmanaged.passRetained(Question(self, family, completion)).toOpaque())
  }

  // MARK: Events

  var sockets: [Poller.Event] {
    var descriptors = [ares_socket_t](repeating: -1, count: Int(ARES_GETSOCK_MAXNUM))
    let bits = ares_getsock(handle, &descriptors, ARES_GETSOCK_MAXNUM)
    return descriptors.enumerated().map { index, descriptor in
      Poller.Event(
        descriptor: descriptor, reads: bits >> index & 1 != 0, writes: bits >> (index + descriptors.count) & 1 != 0)
    }.filter { $0.reads || $0.writes }
  }

  /// Until `takeDeliveries` has something, even if no socket is ready.
  var timeLeft: Duration? {
    guard deliveries.isEmpty else { return .zero }
    let microseconds = proconsul_ares_time_left(handle)
    return microseconds < 0 ? nil : .microseconds(microseconds)
  }

  func handle(_ event: Poller.Event) {
    ares_process_fd(
      handle, event.reads ? event.descriptor : ARES_SOCKET_BAD, event.writes ? event.descriptor : ARES_SOCKET_BAD)
  }

  /// The calls of the completions of all questions that were answered or have timed out.
  func takeDeliveries() -> [() -> Void] {
    ares_process_fd(handle, ARES_SOCKET_BAD, ARES_SOCKET_BAD)
    defer { deliveries = [] }
    return deliveries
  }

  // MARK: Replies

  private func ended(_ question: Question, _ status: Int32, _ message: UnsafeBufferPointer<UInt8>) {
    let reply: NameSearch.Reply =
      switch status {
      case proconsul_ares_success: Self.addresses(in: message, question.family)
      case proconsul_ares_no_data: Self.isReferral(message) ? .failed(.serverFailure) : .addresses([])
      case proconsul_ares_not_found: .noSuchName
      case proconsul_ares_timeout: .failed(.timeout)
      case proconsul_ares_refused: .failed(.other(whyUnreachable))
      default: .failed(.serverFailure)
      }
    questionCount -= 1
    deliveries.append { question.completion(reply) }
  }

  /// c-ares has one code for all errors of sockets. A missing route and a lack of descriptors show again with a new socket.
  private var whyUnreachable: String {
    do {
      _ = try InterfaceAddress.source(towards: SocketAddress(ipAddress: route.server, port: route.port))
      return "connection refused"
    } catch {
      return (error as? SystemError)?.reason ?? "no such network interface"
    }
  }

  /// Whether an empty answer comes from a server that has no authority and does not recurse (RFC 1035, section 4.1.1).
  private static func isReferral(_ message: UnsafeBufferPointer<UInt8>) -> Bool {
    message.count >= 12 && message[2] & 0x04 == 0 && message[3] & 0x80 == 0 && message[10] | message[11] == 0
  }

  private static func addresses(in message: UnsafeBufferPointer<UInt8>, _ family: NameSearch.Family) -> NameSearch.Reply
  {
    // An address record has at least 15 bytes.
    var count = Int32(message.count / 15 + 1)
    let status: Int32
    let packed: [ByteBuffer]
    switch family {
    case .ipv4:
      var records = [ares_addrttl](repeating: ares_addrttl(), count: Int(count))
      status = ares_parse_a_reply(message.baseAddress, Int32(message.count), nil, &records, &count)
      packed = records.prefix(Int(count)).map { withUnsafeBytes(of: $0.ipaddr) { ByteBuffer(bytes: $0) } }
    case .ipv6:
      var records = [ares_addr6ttl](repeating: ares_addr6ttl(), count: Int(count))
      status = ares_parse_aaaa_reply(message.baseAddress, Int32(message.count), nil, &records, &count)
      packed = records.prefix(Int(count)).map { withUnsafeBytes(of: $0.ip6addr) { ByteBuffer(bytes: $0) } }
    }
    switch status {
    case proconsul_ares_success:
      return .addresses(packed.compactMap { try? SocketAddress(packedIPAddress: $0, port: 0) })
    case proconsul_ares_no_data: return .addresses([])
    default: return .failed(.serverFailure)
    }
  }
}
