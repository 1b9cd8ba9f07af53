import Foundation
import NIOCore
import NIOPosix
import ProconsulDialing
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulNameLookup

/// Answers according to the first label of the name.
private final class NameServer: ChannelInboundHandler, Sendable {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  let questions = Mutex<[(label: String, port: Int?)]>([])

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let envelope = unwrapInboundIn(data)
    var message = Array(envelope.data.readableBytesView)
    let label = String(decoding: message[13..<13 + Int(message[12])], as: UTF8.self)
    let isIPv4 = message[message.count - 3] == 1
    questions.withLock { $0.append((label, envelope.remoteAddress.port)) }
    (message[2], message[3]) = (0x81, 0x80)
    func add(_ address: [UInt8]) {
      message[7] = 1
      message += [0xC0, 12, 0, isIPv4 ? 1 : 28, 0, 1, 0, 0, 0, 5, 0, UInt8(address.count)] + address
    }
    switch label {
    case "four" where isIPv4, "half" where isIPv4: add([192, 0, 2, 1])
    case "six" where !isIPv4: add([0xFD] + [UInt8](repeating: 0, count: 14) + [1])
    case "four", "six", "empty": break
    case "unknown": message[3] |= 3
    case "failing": message[3] |= 2
    case "referral": message[3] = 0
    case "damaged": message[7] = 1
    default: return
    }
    context.channel.writeAndFlush(
      AddressedEnvelope(remoteAddress: envelope.remoteAddress, data: ByteBuffer(bytes: message)), promise: nil)
  }
}

@Suite(.exclusive) final class NameLookupTests: Sendable {
  private let server = NameServer()
  private let channel: any Channel
  private let locations: NameLookup.Locations
  private let lookup: NameLookup

  init() async throws {
    channel = try await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .channelInitializer { [server] in $0.pipeline.addHandler(server) }.bind(host: "127.0.0.1", port: 0).get()
    let path = NSTemporaryDirectory() + UUID().uuidString
    locations = .init(
      hostsFile: path + ".hosts", settingsFile: path + ".conf", serverPort: channel.localAddress?.port ?? 0)
    lookup = NameLookup(locations)
  }

  deinit {
    channel.close(promise: nil)
    for path in [locations.hostsFile, locations.settingsFile] { unlink(path) }
  }

  private func write(_ text: String, to path: String) throws { try Data(text.utf8).write(to: URL(filePath: path)) }

  /// The addresses, or the reason why there are none.
  private func find(_ host: String) async -> String {
    switch await withCheckedContinuation({ end in
      lookup.lookUp(host, until: .distantFuture) { end.resume(returning: $0) }
    }) {
    case .success(let found): found.compactMap(\.ipAddress).sorted().joined(separator: " ")
    case .failure(let failure): failure.reason.description
    }
  }

  @Test(arguments: [
    ("four.", "192.0.2.1"), ("six.", "fd00::1"), ("half.", "192.0.2.1"), ("empty.", "no such host"),
    ("unknown.", "no such host"), ("failing.", "server misbehaving"), ("referral.", "server misbehaving"),
    ("damaged.", "server misbehaving"), ("web.localhost", "127.0.0.1 ::1"),
  ])
  func withoutFilesTheLocalServerIsAsked(host: String, expected: String) async { #expect(await find(host) == expected) }

  @Test func silenceIsATimeoutAndAClosedPortIsNot() async throws {
    try write("options timeout:1 attempts:1", to: locations.settingsFile)
    #expect(await find("silent.") == "i/o timeout")
    try write("nameserver 127.0.0.2", to: locations.settingsFile)
    #expect(await find("silent.") == "connection refused")
  }

  @Test func eachChangeOfTheHostsFileAppliesToTheNextLookup() async throws {
    for number in 1...9 {
      try write("10.0.0.\(number) four.test", to: locations.hostsFile)
      #expect(await find("four.test") == "10.0.0.\(number)")
    }
    unlink(locations.hostsFile)
    #expect(await find("four.test") == "192.0.2.1")
  }

  @Test func silentNamesShareFewSocketsAndDelayNoOther() async throws {
    try write("options timeout:30", to: locations.settingsFile)
    for number in 0..<120 { lookup.lookUp("silent.\(number % 40).", until: .now() + .seconds(20)) { _ in } }
    #expect(await find("four.") == "192.0.2.1")
    let silent = server.questions.withLock { $0.filter { $0.label == "silent" } }
    #expect(silent.count == 80 && Set(silent.map(\.port)).count == 16)
  }
}
