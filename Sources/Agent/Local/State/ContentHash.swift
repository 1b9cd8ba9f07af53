import Model

/// The content hash of a service: clients that know it wait for a different one, at any agent.
///
/// It covers the service as the API shows it, without its datacenter and locality. Types and fields have the names of Consul's
/// client library.
enum ContentHash {
  /// Hashes the service as the API shows it, without its datacenter and locality.
  static func of(_ service: NodeService) -> String {
    StructureHash(AgentService(service), except: ["Datacenter", "Locality"]).text
  }
}
