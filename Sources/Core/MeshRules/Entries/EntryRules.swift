package import Model

/// The rules of one kind of config entry.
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
  /// - Parameters:
  ///   - inspection: parses certificates and keys. Without it, inline certificates are not checked.
  ///   - scope: the namespace to store it in; nil without namespaces.
  /// - Throws: `ConfigEntryError` if the entry violates a rule of its kind.
  package func prepared(_ inspection: (any CertificateInspection)? = nil, in scope: Scope? = nil)
    throws(ConfigEntryError) -> ConfigEntry
  {
    let placed = scope.map(placed) ?? self
    if scope == nil { try refuseNamespaces() } else { try placed.checkNamespaces() }
    guard let rules = placed.record as? any EntryRules else { throw ConfigEntryError("\(kind.rawValue) has no rules") }
    func prepare(_ rules: some EntryRules) throws(ConfigEntryError) -> ConfigEntry {
      var rules = rules
      rules.normalize()
      if let inspection, let certificate = rules as? InlineCertificate { try certificate.check(inspection) }
      try rules.validate()
      return ConfigEntry(rules).hashed()
    }
    let entry = try prepare(rules)
    try entry.checkPatterns()
    return entry
  }
}

extension ServiceIntentions {
  /// Like `ConfigEntry.prepared`, without the hash: that reads every source, and is computed when the entry is stored.
  package func validated() throws(ConfigEntryError) -> ServiceIntentions {
    var entry = self
    entry.normalize()
    try entry.validate()
    return entry
  }
}

extension ConfigEntryError {
  /// Formats several errors like Consul.
  init(list problems: [String]) { self.init(ErrorList.text(problems)) }
}

/// Throws an error unless the condition holds.
func require(_ condition: Bool, _ problem: @autoclosure () -> String) throws(ConfigEntryError) {
  if !condition { throw ConfigEntryError(problem()) }
}

extension ConfigEntryRecord {
  func requireName() throws(ConfigEntryError) { try require(!name.isEmpty, "Name is required") }

  /// Validates the metadata of an entry; lengths are in bytes.
  func checkMeta() throws(ConfigEntryError) {
    let countLimit = MetadataRules.pairLimit
    let keyLimit = MetadataRules.keyLimit
    let valueLimit = MetadataRules.valueLimit
    var problems: [String] = []
    if meta.count > countLimit { problems.append("Meta has too many pairs; reduce them to \(countLimit) or fewer") }
    for entry in meta {
      if entry.key.utf8.count > keyLimit {
        problems.append("the Meta key \(entry.key.goQuoted) is too long; shorten it to \(keyLimit) bytes")
      }
      if entry.value.utf8.count > valueLimit {
        problems.append("the Meta value of \(entry.key.goQuoted) is too long; shorten it to \(valueLimit) bytes")
      }
    }
    if !problems.isEmpty { throw ConfigEntryError(list: problems) }
  }
}

/// Rejects fields if they are set.
func refuseUnsupported(_ fields: [(name: String, value: String)], _ prefix: String) throws(ConfigEntryError) {
  for field in fields where !field.value.isEmpty {
    throw ConfigEntryError("\(prefix): \(field.name) is not supported; remove it")
  }
}

/// The HTTP methods (RFC 9110, RFC 5789).
let httpMethods: Set<String> = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "CONNECT", "OPTIONS", "TRACE"]

/// - Throws: `ConfigEntryError` for an unknown or repeated method. `prefix` names the location.
func checkMethods(_ methods: [String], _ prefix: String) throws(ConfigEntryError) {
  var seen: Set<String> = []
  for method in methods {
    try require(
      httpMethods.contains(method),
      "\(prefix) lists \(method.goQuoted), which is not an HTTP method; use GET, POST or another standard one")
    try require(seen.insert(method).inserted, "\(prefix) lists \(method.goQuoted) twice; remove one")
  }
}
