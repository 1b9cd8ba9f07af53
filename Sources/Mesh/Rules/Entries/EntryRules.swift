import Model

/// The rules of one kind of config entry. Every kind has its own file.
protocol EntryRules: ConfigEntryRecord {
  /// Fills in defaults and normalises values.
  mutating func normalize()

  /// - Throws: `ConfigEntryError` if the entry is invalid. Dependencies on other entries are not checked here.
  func validate() throws(ConfigEntryError)
}

extension EntryRules {
  mutating func normalize() {}
}

extension ConfigEntry {
  /// The entry to store: normalised, with defaults and the hash of its content.
  ///
  /// - Parameter inspection: parses certificates and keys. Without it, inline certificates are not checked.
  /// - Throws: `ConfigEntryError` if the entry violates a rule of its kind.
  package func prepared(_ inspection: (any CertificateInspection)? = nil) throws(ConfigEntryError) -> ConfigEntry {
    guard let rules = record as? any EntryRules else { throw ConfigEntryError("\(kind.rawValue) has no rules") }
    func prepare(_ rules: some EntryRules) throws(ConfigEntryError) -> ConfigEntry {
      var rules = rules
      rules.normalize()
      if let inspection, let certificate = rules as? InlineCertificate { try certificate.check(inspection) }
      try rules.validate()
      return ConfigEntry(rules).hashed()
    }
    return try prepare(rules)
  }
}

extension ConfigEntryError {
  /// Formats several errors like Consul.
  init(list complaints: [String]) { self.init(Self.list(complaints)) }

  static func list(_ complaints: [String]) -> String {
    let head = complaints.count == 1 ? "1 error occurred:" : "\(complaints.count) errors occurred:"
    return head + "\n" + complaints.map { "\t* \($0)\n" }.joined() + "\n"
  }
}

/// Throws an error unless the condition holds.
func require(_ condition: Bool, _ complaint: @autoclosure () -> String) throws(ConfigEntryError) {
  if !condition { throw ConfigEntryError(complaint()) }
}

extension ConfigEntryRecord {
  func requireName() throws(ConfigEntryError) { try require(!name.isEmpty, "Name is required") }

  /// For kinds where Consul checks the name last, as the name of the service.
  func requireServiceName() throws(ConfigEntryError) { try require(!name.isEmpty, "serviceName is required") }

  /// Validates the metadata of an entry; lengths are in bytes.
  func checkMeta() throws(ConfigEntryError) {
    let (countLimit, keyLimit) = (MetadataRules.pairLimit, MetadataRules.keyLimit)
    let valueLimit = MetadataRules.valueLimit
    var complaints: [String] = []
    if meta.count > countLimit { complaints.append("Meta exceeds maximum element count \(countLimit)") }
    for entry in meta {
      if entry.key.utf8.count > keyLimit {
        complaints.append("Meta key \(entry.key.goQuoted) exceeds maximum length \(keyLimit)")
      }
      if entry.value.utf8.count > valueLimit {
        complaints.append("Meta value for key \(entry.key.goQuoted) exceeds maximum length \(valueLimit)")
      }
    }
    if !complaints.isEmpty { throw ConfigEntryError(list: complaints) }
  }
}

/// Rejects fields that only Consul Enterprise accepts.
func refuseEnterprise(_ fields: [(name: String, value: String)], _ prefix: String) throws(ConfigEntryError) {
  for field in fields where !field.value.isEmpty {
    throw ConfigEntryError("\(prefix): Setting \(field.name) requires Consul Enterprise")
  }
}

/// The HTTP methods (RFC 9110, RFC 5789).
let httpMethods: Set<String> = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "CONNECT", "OPTIONS", "TRACE"]

/// - Throws: `ConfigEntryError` for an unknown or repeated method. `prefix` names the location.
func checkMethods(_ methods: [String], _ prefix: String) throws(ConfigEntryError) {
  var seen: Set<String> = []
  for method in methods {
    try require(httpMethods.contains(method), "\(prefix) contains an invalid method \(method.goQuoted)")
    try require(seen.insert(method).inserted, "\(prefix) contains \(method.goQuoted) more than once")
  }
}
