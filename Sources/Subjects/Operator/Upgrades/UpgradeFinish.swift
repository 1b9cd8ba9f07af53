package import Model
import ProconsulAuthorization
package import ProconsulKernel

/// Asks the leader to raise the data format now.
package struct UpgradeFinish: DescribedWrite {
  package static let method = "Operator.FinishUpgrade"

  package init() {}

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<FinishedUpgrade> {
    try context.require(.operatorWrite)
    guard let raiser = context.components[FormatRaiser.self] else { throw .noLeader }
    return .work { completion in
      Task {
        do throws(ServerError) { completion(.success(try await raiser.raise())) } catch { completion(.failure(error)) }
      }
    }
  }

  package typealias Response = FinishedUpgrade
  package static let arguments = describe("FinishUpgradeRequest") { _ in }
}

package struct FinishedUpgrade: Record {
  package var format: UInt64 = 0
  /// Equals `format` if there was nothing to do.
  package var formerFormat: UInt64 = 0
  /// The path of the archive that the leader has saved, if any.
  package var snapshot = ""
  /// The name of that leader.
  package var server = ""

  package init() {}

  package static let schema = Schema<FinishedUpgrade>("FinishedUpgrade") {
    $0.field("Format", \.format)
    $0.field("FormerFormat", \.formerFormat)
    $0.field("Snapshot", \.snapshot)
    $0.field("Server", \.server)
  }
}
