package import Model
import ProconsulMeshRules

// The owner of a config entry is part of its metadata, so the owner is replicated, saved and restored with the entry.
extension ConfigEntry {
  /// The metadata key that names the entry's set. Its value is `SET#DIGEST`. The digest covers the entry's kind and
  /// name, so a copy under another name belongs to no set.
  package static let setKey = "proconsul-set"

  /// The named set that has written the entry, as `[[PARTITION/]NAMESPACE/]NAME`.
  package var owningSet: String? {
    guard let marker = record.meta[Self.setKey], let set = marker.split(separator: "#").first.map(String.init) else {
      return nil
    }
    return marker == self.marker(ofSet: set) ? set : nil
  }

  func marker(ofSet set: String) -> String {
    let digest = BLAKE2b.digest(ConfigEntryID(self).description.folded, length: 4)
    return "\(set)#\(String(digest.reduce(0) { $0 << 8 | UInt32($1) }, radix: 16))"
  }

  /// Both our controller and consul-k8s mark their entries in this way.
  package var isFromKubernetes: Bool { record.meta["external-source"] == "kubernetes" }
}

extension Scope {
  /// Qualifies a set's name with this namespace. Set names are per namespace, although a set's entries can be in any
  /// namespace.
  func set(named name: String) -> String? { name.isEmpty ? nil : ServiceName(name.folded, in: self).label }
}
