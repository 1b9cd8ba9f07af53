import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

extension AuditBlindSpot: ObservationRecord {
  static let keyPrefix = "audit-blind-spot/"

  var key: String { AuditedCall.key(of: destination) + cause.rawValue }
}

/// Reports that a proxy might miss some audited calls. It needs the permission that the proxy has.
struct BlindSpotReport: DescribedWrite, NamespacedWrite {
  static let method = "Intention.AuditBlindSpot"
  static var authorizesItself: Bool { true }

  var spot = AuditBlindSpot()

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    let name = spot.destination.name
    try context.require(.serviceWrite(name))
    guard name.utf8.count <= AuditedCall.textBytesMax else { throw .invalid("the report is too large") }
    // Timestamped with the leader's clock.
    let stored = AuditBlindSpot(spot.cause, of: ServiceName(name, in: context.state.scope), now: context.now)
    return context.observe { $0[AuditBlindSpot.self, stored.key] = stored }
  }

  static let arguments = describe("AuditBlindSpotReport") { $0.field("BlindSpot", \.write.spot) }

  typealias Response = Bool
}
