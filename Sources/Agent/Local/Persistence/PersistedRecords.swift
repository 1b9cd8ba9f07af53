import Model
import ProconsulBaseSubjects

/// A service in the data directory, in Consul's format.
struct PersistedService: Record {
  var token = ""
  var service = NodeService()
  /// `remote` for registrations over the API. Those of configuration files (`local`) are not persisted.
  var source = ""
  /// Part of the service, but not of its JSON.
  var locallyRegisteredAsSidecar = false
  var managedProxy: Boxed<ManagedProxy>?

  static let schema = Schema<PersistedService>("persistedService") {
    $0.field("Token", \.token)
    $0.field("Service", \.service)
    $0.field("Source", \.source)
    $0.field("LocallyRegisteredAsSidecar", \.locallyRegisteredAsSidecar)
    $0.field("ManagedProxy", \.managedProxy, .omitEmpty)
  }
}

/// A check in the data directory.
struct PersistedCheck: Record {
  var check = HealthCheck()
  /// Nil for maintenance.
  var definition: CheckType?
  var token = ""
  var source = ""

  static let schema = Schema<PersistedCheck>("persistedCheck") {
    $0.field("Check", \.check)
    $0.field("ChkType", \.definition)
    $0.field("Token", \.token)
    $0.field("Source", \.source)
  }
}

/// The central configuration of a proxy or gateway in the data directory.
struct PersistedConfiguration: Record {
  var serviceID = ""
  var configuration = ServiceConfiguration()

  static let schema = Schema<PersistedConfiguration>("persistedServiceConfig") {
    $0.field("ServiceID", \.serviceID)
    $0.field("Defaults", \.configuration)
  }
}

/// The last reported state of a TTL check.
struct PersistedCheckState: Record {
  var checkID = ""
  var output = ""
  var status = ""
  /// Seconds since 1970; the state is ignored after that.
  var expires: Int64 = 0

  static let schema = Schema<PersistedCheckState>("persistedCheckState") {
    $0.field("CheckID", \.checkID)
    $0.field("Output", \.output)
    $0.field("Status", \.status)
    $0.field("Expires", \.expires)
  }
}

extension PersistedService {
  static let fromAPI = "remote"

  /// The content of the file. Releases before 1.9 reject a proxy with fields that they do not know, even empty ones, so empty
  /// fields of the proxy are omitted.
  func document(_ limits: TextLimits) -> String {
    let text = json
    guard var record = (try? Dynamic(json: Array(text.utf8), limits))?.object, var service = record["Service"]?.object,
      let proxy = service["Proxy"]?.object
    else { return text }
    service["Proxy"] = .object(DynamicObject(proxy.members.filter { $0.value != "" }))
    record["Service"] = .object(service)
    return Dynamic.object(record).json
  }
}
