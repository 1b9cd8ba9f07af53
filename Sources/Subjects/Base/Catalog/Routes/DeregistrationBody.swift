import Model

/// The body of `/v1/catalog/deregister`. One that names no service and no check removes the whole node, so a field that
/// is not listed here is an error.
struct DeregistrationBody: Record {
  var removal = DeregisterRequest()
  // Clients send these, and the handler has no use for them. The gate has already read the namespace and the partition.
  private var address = ""
  private var namespace = ""
  private var partition = ""
  private var writeRequest = DynamicMap()

  static let schema = Schema<DeregistrationBody>(DeregisterRequest.schema.name) {
    $0.embed(\.removal)
    $0.field("Address", \.address, .readOnly)
    $0.field("Namespace", \.namespace, .readOnly)
    $0.field("Partition", \.partition, .readOnly)
    // py-consul repeats its token here.
    $0.field("WriteRequest", \.writeRequest, .readOnly)
  }
}
