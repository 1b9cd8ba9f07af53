package import Model

/// The WAN coordinates of a datacenter's servers.
package struct DatacenterMap: Record {
  package var datacenter = ""
  package var areaID = "wan"
  package var coordinates: [NodeCoordinate] = []

  package init() {}

  package static let schema = Schema<DatacenterMap>("structs.DatacenterMap") {
    $0.field("Datacenter", \.datacenter)
    $0.field("AreaID", \.areaID)
    $0.field("Coordinates", \.coordinates)
  }
}
