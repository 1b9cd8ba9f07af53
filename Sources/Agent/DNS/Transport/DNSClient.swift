package import Logging
package import NIOCore

/// Asks name servers on behalf of the agent itself, for records that the C library does not look up.
package enum DNSClient {
  /// The response of the first server that has a usable one, over TCP if it does not fit a datagram; nil if none has.
  ///
  /// - Parameter servers: `host` or `host:port`.
  package static func ask(
    _ question: DNSQuestion, at servers: [String], onlyOverTCP: Bool = false, on loop: any EventLoop, logger: Logger
  ) async throws -> DNSMessage? {
    var settings = DNSSettings()
    settings.recursors = servers
    settings.recursorTimeout = .seconds(5)
    let configuration = try ResolverConfiguration(settings)
    let query = DNSQuery(id: 0, flags: .recursionDesired, question: question).encoded()
    let directory = RecursorDirectory(logger: logger)
    func ask(over transport: DNSTransport) async -> DNSMessage? {
      await withCheckedContinuation { continuation in
        loop.execute {
          UpstreamClient(loop: loop, directory: directory, logger: logger).forward(
            query, question, over: transport, configuration
          ) {
            response in
            continuation.resume(returning: response.flatMap { try? DNSMessage($0) })
          }
        }
      }
    }
    if onlyOverTCP { return await ask(over: .stream) }
    let response = await ask(over: .datagram)
    return response?.header.flags.contains(.truncated) == true ? await ask(over: .stream) : response
  }
}
