import NIOCore
import NIOPosix
import ProconsulFiles
import Synchronization

/// The names of ports, such as `http`. It reads services(5) itself, since a static binary has no name service switch.
enum PortNames {
  /// The names that Consul knows on a machine without the file.
  private static let builtInTCP = [
    "ftp": 21, "ssh": 22, "telnet": 23, "smtp": 25, "gopher": 70, "http": 80, "pop3": 110, "imap2": 143, "https": 443,
    "ftps": 990, "imaps": 993, "pop3s": 995,
  ]
  /// By `network/name`. A name that was not found is looked up again, so the file can be corrected without a restart.
  private static let found = Mutex<[String: Int]>([:])

  /// - Parameter network: `tcp` or `udp`.
  /// - Returns: nil for an unknown name.
  static func port(_ name: String, _ network: String, on loop: any EventLoop) -> EventLoopFuture<Int?> {
    let key = "\(network)/\(name.lowercased())"
    if let port = found.withLock({ $0[key] }) { return loop.makeSucceededFuture(port) }
    return NIOThreadPool.singleton.runIfActive(eventLoop: loop) {
      let file = (try? Files.read("/etc/services", limit: 16 << 20, waitsForPipes: false)) ?? []
      let port = port(name, network, in: file)
      found.withLock { $0[key] = port }
      return port
    }
  }

  /// Looks a name up, whatever its case, in lines of the form `name port/network alias… # comment`.
  static func port(_ name: String, _ network: String, in file: [UInt8]) -> Int? {
    let name = name.lowercased()
    for line in file.split(separator: 10) {
      let words = line.prefix { $0 != UInt8(ascii: "#") }.split { $0 <= 32 }.map { String(decoding: $0, as: UTF8.self) }
      guard words.count > 1, words[1].hasSuffix("/\(network)"), let port = UInt16(words[1].dropLast(network.count + 1))
      else { continue }
      if (words[..<1] + words[2...]).contains(where: { $0.lowercased() == name }) { return Int(port) }
    }
    return network == "tcp" ? builtInTCP[name] : nil
  }
}
