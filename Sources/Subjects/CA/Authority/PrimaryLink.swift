import Model
import NIOCore
import ProconsulCertificates
import ProconsulKernel

/// What the CA of a secondary datacenter asks of the primary.
struct PrimaryLink: Sendable {
  let secondary: SecondaryDatacenter
  let loop: any EventLoop

  var name: String { secondary.primary.name }

  /// Waits for the roots to change after an index, for at most ten minutes.
  func roots(after index: UInt64 = 0) async throws(ServerError) -> Answer<CARoots> {
    var options = QueryOptions(in: .default)
    options.token = secondary.replicationToken.revealed
    options.minIndex = index
    options.maxTime = BlockingTime.waitMax
    return try await secondary.answer(to: ConnectCARoots(), options, on: loop)
  }

  /// Has the primary sign the CSR of an intermediate.
  func sign(_ request: String) async throws -> SignedCertificate {
    let answer = try await CancellableCall<String>().result { completion in
      secondary.write(ConnectCASignIntermediate(signingRequest: request), on: loop, completion)
      return nil
    }
    return try SignedCertificate(pem: answer)
  }
}
