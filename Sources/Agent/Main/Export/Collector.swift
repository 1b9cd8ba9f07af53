import AsyncHTTPClient
import Basics
import NIOCore
import NIOHPACK
import NIOPosix
import NIOSSL
import ProconsulGRPC
import ProconsulTelemetry
import Synchronization

/// A receiver of spans or metrics. Failed exports are not retried: metrics are cumulative, and spans are samples anyway.
final class Collector: Sendable {
  enum Interface {
    /// The path applies if the URL has none.
    case http(path: String, contentType: String)
    case grpc(method: String)
  }

  private struct Refusal: Error, CustomStringConvertible {
    let description: String
  }

  private static let timeout = TimeAmount.seconds(10)

  private let url: String
  private let address: WebAddress
  private let interface: Interface
  private let headers: [(String, String)]
  private let tls: TLSConfiguration
  private let client: HTTPClient
  private let isFailing = Atomic(false)

  /// Nil for an empty URL.
  ///
  /// - Parameter authorities: a PEM file.
  init?(_ url: String, _ interface: Interface, headers: [String: String], authorities: String) {
    guard let address = WebAddress(url) else { return nil }
    self.url = url
    self.address = address
    self.interface = interface
    self.headers = headers.map { ($0.lowercased(), $1) }
    var tls = TLSConfiguration.makeClientConfiguration()
    tls.trustRoots = .file(authorities)
    self.tls = tls
    client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: ProviderClient.configuration(tls))
  }

  deinit { client.shutdown { _ in } }

  /// Logs only the first of consecutive failures.
  func send(_ message: [UInt8]) async {
    do {
      switch interface {
      case .http(let path, let contentType): try await post(message, path, contentType)
      case .grpc(let method): try await call(method, message)
      }
      isFailing.store(false, ordering: .relaxed)
    } catch {
      if Task.isCancelled || isFailing.exchange(true, ordering: .relaxed) { return }
      LogOutput.shared.log(
        .warn, "agent.telemetry", "failed to export",
        ["collector": address.authority, "error": ProviderFailure(url).describe(error)])
    }
  }

  private func post(_ message: [UInt8], _ path: String, _ contentType: String) async throws {
    let origin = "\(address.isSecure ? "https" : "http")://\(address.authority)"
    var request = HTTPClientRequest(url: origin + (address.target.count > 1 ? address.target : path))
    request.method = .POST
    request.headers = .init(headers + [("content-type", contentType)])
    request.body = .bytes(ByteBuffer(bytes: message))
    let response = try await client.execute(request, timeout: Self.timeout)
    _ = try await response.body.collect(upTo: 1 << 20)
    guard response.status.code / 100 == 2 else { throw Refusal(description: "status \(response.status.code)") }
  }

  private func call(_ method: String, _ message: [UInt8]) async throws {
    var tls = tls
    tls.applicationProtocols = ["h2"]
    let context = address.isSecure ? try NIOSSLContext(configuration: tls) : nil
    let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(Self.timeout)
      .channelOption(.autoRead, value: false).connect(host: address.host, port: address.port).get()
    defer { channel.close(promise: nil) }
    let outcome = Outcome(channel.eventLoop.makePromise())
    let deadline = channel.eventLoop.scheduleTask(in: Self.timeout) {
      outcome.ended(GRPCStatus(.deadlineExceeded, "no answer"))
    }
    defer { deadline.cancel() }
    channel.eventLoop.flatSubmit { [address, headers] in
      channel.eventLoop.makeCompletedFuture {
        if let context {
          let name = IPAddress(address.host) == nil ? address.host : nil
          try channel.pipeline.syncOperations.addHandler(NIOSSLClientHandler(context: context, serverHostname: name))
        }
        try GRPCConnection(on: channel, authority: address.authority).call(
          method, message, metadata: HPACKHeaders(headers), outcome)
        try channel.syncOptions?.setOption(.autoRead, value: true)
      }
    }.cascadeFailure(to: outcome.promise)
    try await outcome.promise.futureResult.get()
  }

  private final class Outcome: GRPCResponses {
    let promise: EventLoopPromise<Void>

    init(_ promise: EventLoopPromise<Void>) { self.promise = promise }

    func received(_ message: ByteBuffer) {}
    func ended(_ status: GRPCStatus) { status.code == .ok ? promise.succeed() : promise.fail(status) }
  }
}
