import Foundation
import ProconsulTestIsolation
import Testing

@testable import ProconsulDataPlane
@testable import ProconsulSystem

@Suite(.exclusive) final class ListenAddressTests {
  private let folder = NSTemporaryDirectory() + "addresses-\(UUID().uuidString)"

  init() throws {
    try FileManager.default.createDirectory(atPath: folder + "/proxies", withIntermediateDirectories: true)
    try FileManager.default.createSymbolicLink(atPath: folder + "/link", withDestinationPath: folder)
  }

  deinit { try? FileManager.default.removeItem(atPath: folder) }

  @Test func `A Unix socket is replaced only if nothing listens on it`() throws {
    let address = ListenAddress.unix(folder + "/a")
    try address.bind().close()
    let listener = try address.bind()
    defer { listener.close() }
    try listener.listen(backlog: 8)
    #expect(throws: ProxyError.self) { try address.bind() }
    try address.open(.stream) { (socket, address) throws(SystemError) in try socket.connect(to: address) }.close()
  }

  @Test(arguments: [
    ("agent.sock", true), ("proxies/../agent.sock", true), ("link//agent.sock", true), ("agent.sock\0/x", true),
    ("link/proxies/any", true), ("db.sock", false), ("elsewhere/agent.sock", false),
  ])
  func `A reserved socket is known by every path to it`(path: String, isReserved: Bool) {
    let reserved = ReservedAddresses([folder + "/agent.sock", folder + "/proxies"])
    #expect(reserved.contains(.unix("\(folder)/\(path)")) == isReserved)
  }

  @Test func `A reserved port is reserved on every address`() {
    #expect(ReservedAddresses(["8500"]).contains(.tcp("::1", 8500)))
    #expect(!ReservedAddresses(["8500"]).contains(.tcp("::1", 8501)))
  }
}
