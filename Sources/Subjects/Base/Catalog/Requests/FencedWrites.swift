package import Model
package import ProconsulKernel
package import ProconsulTelemetry

/// A write with which an agent syncs its node.
package protocol NodeWrite: WriteRequest where Reply == Bool {
  var node: String { get }
  init(_ request: Request)
  func prepare(_ context: WriteContext, cause: ChangeCause) throws(ServerError) -> PreparedWrite<Bool>
  static var fencedSchema: Schema<Fenced<Self>> { get }
}

extension NodeWrite {
  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try prepare(context, cause: .write)
  }
}

extension CatalogRegister: NodeWrite {
  package var node: String { request.node }
  package static let fencedSchema = Fenced<Self>.describe()
}

extension CatalogDeregister: NodeWrite {
  package var node: String { request.node }
  package static let fencedSchema = Fenced<Self>.describe()
}

/// A write that carries its agent's epoch (`WriteFences`). Without an epoch, its wire format is the same as that of
/// `Write`.
package struct Fenced<Write: NodeWrite>: RPCWriteRequest, NamespacedWrite {
  package static var method: String { Write.method }
  package static var duration: MetricSample? { Write.duration }
  package static var schema: Schema<Self> { Write.fencedSchema }
  package typealias Response = SyncReceipt

  package var arguments = Write.Request()
  package var epoch: UInt64?

  package init() {}
  package init(request: Self) { self = request }

  package init(_ write: Write, epoch: UInt64?) {
    arguments = write.request
    self.epoch = epoch
  }

  package var request: Self { self }
  package var fence: WriteFence? { epoch.map { WriteFence(node: Write(arguments).node, epoch: $0) } }

  package var datacenter: String {
    get { arguments.datacenter }
    set { arguments.datacenter = newValue }
  }

  package var token: String {
    get { arguments.token }
    set { arguments.token = newValue }
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<SyncReceipt> {
    let cause: ChangeCause = epoch == nil ? .write : .agent
    guard case .command(let command, let reply) = try Write(arguments).prepare(context, cause: cause) else {
      return .immediate(SyncReceipt())
    }
    return .command(command) { (result) throws(ServerError) in
      _ = try reply(result)
      var receipt = SyncReceipt()
      receipt.retryWithEpoch = result.as(StaleEpoch.self)?.replacement ?? 0
      return receipt
    }
  }

  fileprivate static func describe() -> Schema<Self> {
    Schema(Write.Request.schema.name) {
      $0.embed(\.arguments)
      $0.field("SyncEpoch", \.epoch, .omitEmptyOnWire)
    }
  }
}

/// The response to a fenced write.
package struct SyncReceipt: Record {
  /// The epoch with which to retry; 0 if the write was carried out.
  package var retryWithEpoch: UInt64 = 0

  package init() {}

  package static let schema = Schema<SyncReceipt>("SyncReceipt") {
    $0.field("RetryWithEpoch", \.retryWithEpoch, .omitEmptyOnWire)
  }
}
