package import Model
import ProconsulAuthorization
package import ProconsulKernel

/// Asks the leader which features in its state and its log an earlier release does not support. It changes nothing.
package struct DowngradeCheck: DescribedWrite {
  package static let method = "Operator.DowngradeCheck"

  /// Such as `0.3.0`; empty for the minor release before that of the leader.
  package var release = ""

  package init() {}

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<DowngradeReport> {
    // The check reads the whole state, so read access is not enough to start it.
    try context.require(.operatorWrite)
    let target = try Self.target(release, running: .current)
    guard let scanner = context.components[(any FeatureScanning).self] else { throw .noLeader }
    return .work { completion in
      scanner.scan { completion($0.map { DowngradeReport($0, target: target) }) }
    }
  }

  package static func target(_ text: String, running: ReleaseNumber) throws(ServerError) -> ReleaseNumber {
    if text.isEmpty { return running.previousMinor }
    guard let target = ReleaseNumber(text) ?? ReleaseNumber(text + ".0"), target >= ReleaseNumber(0, 1),
      target < running
    else { throw .invalid("\(text.goQuoted) is not a release of \(Release.product) before \(running)") }
    return target
  }

  package typealias Response = DowngradeReport
  package static let arguments = describe("DowngradeCheckRequest") { $0.field("Release", \.write.release) }
}

/// The features that a server has found in its own data.
package struct FeaturesInUse: Sendable {
  package var inState: Set<LogFeature> = []
  /// In the entries since the last restore.
  package var inLog: Set<LogFeature> = []
  /// False if compaction has removed some of those entries.
  package var isLogComplete = true

  package init() {}
}

package protocol FeatureScanning: Sendable {
  /// - Parameter completion: runs on any thread.
  func scan(_ completion: @escaping @Sendable (Result<FeaturesInUse, ServerError>) -> Void)
}

/// What prevents a datacenter from going back to an earlier release.
package struct DowngradeReport: Record {
  package var release = ""
  /// The unsupported features that stored records use. Restoring a snapshot does not remove them.
  package var inState: [String] = []
  /// The unsupported features that only log entries use. Restoring a snapshot removes them.
  package var inLog: [String] = []
  /// False if the leader no longer has every entry since the last restore. Other servers may still have them.
  package var isLogComplete = true

  package init() {}

  package init(_ found: FeaturesInUse, target: ReleaseNumber) {
    func unsupported(_ features: Set<LogFeature>) -> Set<String> {
      Set(features.filter { $0.own > target }.map(\.name))
    }
    let stored = unsupported(found.inState)
    release = target.description
    inState = stored.sorted()
    inLog = unsupported(found.inLog).subtracting(stored).sorted()
    isLogComplete = found.isLogComplete
  }

  package static let schema = Schema<DowngradeReport>("DowngradeReport") {
    $0.field("Release", \.release)
    $0.field("InState", \.inState, .neverNil)
    $0.field("InLog", \.inLog, .neverNil)
    $0.field("LogComplete", \.isLogComplete)
  }
}
