/// An instance of a service with its node and the checks of both.
public struct CheckServiceNode: Record {
  public var node: Row<Node>?
  public var service: Row<NodeService>?
  public var checks: [Row<HealthCheck>] = []

  public init() {}

  public static let schema = Schema<CheckServiceNode>("structs.CheckServiceNode") {
    $0.field("Node", \.node)
    $0.field("Service", \.service)
    $0.field("Checks", \.checks)
  }
}
