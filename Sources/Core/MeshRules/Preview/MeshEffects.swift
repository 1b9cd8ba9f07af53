package import Model

/// What a change of config entries would do to the traffic of one datacenter.
package struct MeshEffects: Sendable {
  package var calls: Set<CallChange> = []
  /// By their texts.
  package var traffic: [String: StrandedTraffic] = [:]
  package var warnings: Set<String> = []
  package var harms: Set<Harm> = []

  package init() {}

  /// Adds a warning, which is also a harm unless `kind` is nil.
  package mutating func warn(_ text: String, as kind: Harm.Kind?) {
    warnings.insert(text)
    if let kind { harms.insert(Harm(kind, text)) }
  }
}

/// A reason not to make a change without a person's approval.
package struct Harm: Record, Hashable {
  /// In the order in which harms are listed.
  package enum Kind: String, Sendable, CaseIterable { case irreversible, incomplete, denied, lost }

  /// The raw value of a `Kind`.
  package var kind = ""
  package var text = ""

  package init() {}

  package init(_ kind: Kind, _ text: String) {
    self.kind = kind.rawValue
    self.text = text
  }

  package static let schema = Schema<Harm>("Harm") {
    $0.field("Kind", \.kind)
    $0.field("Text", \.text)
  }
}
