import Basics
import Crypto
import Logging
import Model
import ProconsulSystem

/// The API registrations persisted in the data directory, one file each:
///
///     services/<MD5 of the id>        checks/<MD5 of the id>        checks/state/<MD5 of the id>
///     services/configs/<MD5 of the id>
///
/// Consul originally used these names, and uses SHA-256 since 1.11, but still supports older data directories. So every release
/// finds files with these names, and deletes them with their service; this store reads both. If the MD5 of an id collides with
/// that of another one, possibly on purpose, its file is named by SHA-256.
///
/// Invalid files are renamed and logged; they never stop the agent.
struct RegistrationStore: Sendable {
  static let asideSuffix = ".corrupt"
  /// The servers reject deeper nesting, too.
  private static let limits = TextLimits(depth: Nesting.logged)

  let directory: String
  let logger: Logger

  enum Kind: String, Sendable {
    case services, checks
    case states = "checks/state"
    /// The central configuration of proxies and gateways, whether registered in files or through the API.
    case configurations = "services/configs"

    /// The id in the file; nil if the file is invalid.
    fileprivate func id(in bytes: [UInt8], _ limits: TextLimits) -> String? {
      guard let document = try? Dynamic(json: bytes, limits) else { return nil }
      return switch self {
      case .services: document["Service"]?["ID"]?.string
      case .checks: document["Check"]?["CheckID"]?.string
      case .states: document["CheckID"]?.string
      case .configurations: document["ServiceID"]?.string
      }
    }
  }

  func save(_ service: PersistedService) throws(SystemError) {
    try save(service.document(Self.limits), .services, id: service.service.id)
  }
  func save(_ check: PersistedCheck) throws(SystemError) { try save(check.json, .checks, id: check.check.checkID) }
  func save(_ state: PersistedCheckState) throws(SystemError) { try save(state.json, .states, id: state.checkID) }

  func save(_ configuration: PersistedConfiguration) throws(SystemError) {
    try save(configuration.json, .configurations, id: configuration.serviceID)
  }

  private func save(_ text: String, _ kind: Kind, id: String) throws(SystemError) {
    try AtomicFile.makeDirectory(folder(kind))
    let path = path(kind, id: id)
    try AtomicFile.write(Array(text.utf8), to: path)
    let other = longPath(kind, id: id)
    if path != other { try AtomicFile.remove(other) }
  }

  func remove(_ kind: Kind, id: String) throws(SystemError) {
    let path = path(kind, id: id)
    let other = longPath(kind, id: id)
    try AtomicFile.remove(path)
    if path != other { try AtomicFile.remove(other) }
  }

  private func folder(_ kind: Kind) -> String { "\(directory)/\(kind.rawValue)" }

  /// The path of an id's file.
  func path(_ kind: Kind, id: String) -> String {
    let path = shortPath(kind, id: id)
    guard let bytes = try? AtomicFile.read(path), let owner = kind.id(in: bytes, Self.limits), owner != id else {
      return path
    }
    return longPath(kind, id: id)
  }

  private func shortPath(_ kind: Kind, id: String) -> String {
    "\(folder(kind))/\(Hexadecimal.text(Insecure.MD5.hash(data: Array(id.utf8))))"
  }

  private func longPath(_ kind: Kind, id: String) -> String {
    "\(folder(kind))/\(Hexadecimal.text(SHA256.hash(data: Array(id.utf8))))"
  }

  /// - Throws: if the process or the system ran out of resources: unread files must not count as missing.
  func loadServices() throws(SystemError) -> [PersistedService] {
    try load(.services) { (record: PersistedService) in record.service.service.isEmpty ? nil : record.service.id }
      .map { record in
        var record = record
        record.service.locallyRegisteredAsSidecar = record.locallyRegisteredAsSidecar
        return record
      }
  }

  /// Whether a service is stored. Changes nothing, so it is safe beside a running agent.
  func hasService(_ id: String) -> Bool {
    [shortPath(.services, id: id), longPath(.services, id: id)].contains { path in
      (try? AtomicFile.read(path)).flatMap { Kind.services.id(in: $0, Self.limits) } == id
    }
  }

  /// - Throws: as `loadServices`.
  func loadChecks() throws(SystemError) -> [PersistedCheck] {
    try load(.checks) { (record: PersistedCheck) in record.check.checkID }
  }

  /// - Throws: as `loadServices`.
  func loadConfigurations() throws(SystemError) -> [PersistedConfiguration] {
    try load(.configurations) { (record: PersistedConfiguration) in record.serviceID }
  }

  /// The state of a TTL check, unless it expired.
  ///
  /// - Parameter now: seconds since 1970.
  func loadState(ofCheck id: String, now: Int64) -> PersistedCheckState? {
    let found = [shortPath(.states, id: id), longPath(.states, id: id)].compactMap { state(ofCheck: id, at: $0) }
    guard let latest = found.max(by: { $0.expires < $1.expires }) else { return nil }
    guard latest.expires >= now else {
      try? remove(.states, id: id)
      return nil
    }
    return latest
  }

  private func state(ofCheck id: String, at path: String) -> PersistedCheckState? {
    let bytes: [UInt8]
    do {
      bytes = try AtomicFile.read(path)
    } catch {
      if error.isMissing { return nil }
      logger.warning(
        "ignoring a damaged file; a TTL check has its initial status until its next update",
        metadata: ["file": "\(path)", "reason": "\(error)"])
      return nil
    }
    guard let state = try? PersistedCheckState(json: bytes), CheckStatus(rawValue: state.status) != nil else {
      putAside(path, reason: "not the state of a check", consequence: Kind.states.consequenceOfLoss)
      return nil
    }
    return state.checkID == id ? state : nil
  }

  private struct Found<R: Record> {
    var record: R
    var id: String
    var path: String
    var modified: FileTime
  }

  /// - Parameter id: the id of a record, nil for an invalid one.
  private func load<R: Record>(_ kind: Kind, id: (R) -> String?) throws(SystemError) -> [R] {
    let folder = folder(kind)
    var all: [Found<R>] = []
    var places: [String: Int] = [:]
    for name in try names(in: folder) where !name.hasSuffix(Self.asideSuffix) {
      let path = "\(folder)/\(name)"
      // A temporary file left by a crash was never acknowledged.
      if name.hasSuffix(AtomicFile.temporarySuffix) {
        try? AtomicFile.remove(path)
        continue
      }
      do {
        let record = try R(from: Dynamic(json: AtomicFile.read(path), Self.limits), DecodingContext())
        guard let id = id(record), !id.isEmpty else {
          putAside(path, reason: "no id", consequence: kind.consequenceOfLoss)
          continue
        }
        let new = Found(record: record, id: id, path: path, modified: try FileSystem.status(of: path).modified)
        guard let place = places[id] else {
          places[id] = all.count
          all.append(new)
          continue
        }
        // Releases with different file names wrote the same registration.
        let old = all[place]
        let isNewer = old.modified < new.modified
        all[place] = isNewer ? new : old
        try AtomicFile.remove(isNewer ? old.path : path)
      } catch let error as SystemError {
        if error.isShortage { throw error }
        logger.warning("cannot read stored registration", metadata: ["error": "\(error)"])
      } catch {
        putAside(path, reason: "\(error)", consequence: kind.consequenceOfLoss)
      }
    }
    for found in all { moveToPlace(found.path, kind, id: found.id) }
    return all.map(\.record)
  }

  private func names(in folder: String) throws(SystemError) -> [String] {
    try AtomicFile.names(in: folder) { error in
      logger.warning(
        "ignoring a damaged directory; the registrations in it are missing",
        metadata: ["file": "\(folder)", "reason": "\(error)"])
    }
  }

  private func moveToPlace(_ path: String, _ kind: Kind, id: String) {
    guard path != shortPath(kind, id: id) else { return }
    let place = self.path(kind, id: id)
    guard path != place else { return }
    do {
      try FileSystem.move(path, to: place)
    } catch {
      logger.warning("cannot rename stored registration", metadata: ["error": "\(error)"])
    }
  }

  private func putAside(_ path: String, reason: String, consequence: String) {
    let aside = path + Self.asideSuffix
    logger.warning(
      "stored registration is invalid, moving it aside",
      metadata: ["file": "\(path)", "aside": "\(aside)", "reason": "\(reason)", "consequence": "\(consequence)"])
    do {
      try FileSystem.move(path, to: aside)
    } catch {
      logger.warning("cannot move the invalid registration aside", metadata: ["error": "\(error)"])
    }
  }
}

extension RegistrationStore.Kind {
  fileprivate var consequenceOfLoss: String {
    switch self {
    case .services: "a service is missing until it is registered again"
    case .checks: "a check is missing, so its service may count as healthy until it is registered again"
    case .states: "a TTL check has its initial status"
    case .configurations: "a proxy lacks its central configuration until a server responds"
    }
  }
}
