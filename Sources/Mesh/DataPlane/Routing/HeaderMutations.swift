import Model
import NIOCore

/// The changes that a route makes to the headers of a request or a response, in order.
struct HeaderMutations {
  private struct Addition {
    let name: String
    let literal: String
    /// Nil if the value is `literal`.
    let format: FormatString?
    let replaces: Bool
  }

  private var layers: [(removals: [String], additions: [Addition])] = []

  /// - Parameter onProblem: told about changes that are ignored or only partly applied.
  init(_ modifiers: [HTTPHeaderModifiers?], onProblem: (String) -> Void) {
    func validName(_ name: String, value: String = "") -> String? {
      let name = name.asciiLowercased
      if name.isToken, !Headers.isCodecField(name), value.isFieldValue { return name }
      onProblem("header \(name.goQuoted) is not modified: its name is reserved or invalid, or its value is invalid")
      return nil
    }
    func addition(_ entry: StringMap.Entry, replaces: Bool) -> Addition? {
      guard let name = validName(entry.key, value: entry.value) else { return nil }
      let format = entry.value.contains("%") ? FormatString(entry.value) : nil
      for unknown in format?.unknownOperators ?? [] {
        onProblem("header \(name): the variable %\(unknown)% needs Envoy, and is left empty")
      }
      return Addition(name: name, literal: entry.value, format: format, replaces: replaces)
    }
    for case let layer? in modifiers {
      let additions =
        layer.set.compactMap { addition($0, replaces: true) } + layer.add.compactMap { addition($0, replaces: false) }
      layers.append((layer.remove.compactMap { validName($0) }, additions))
    }
  }

  func changes(_ name: String) -> Bool {
    layers.contains { $0.removals.contains(name) || $0.additions.contains { $0.name == name } }
  }

  /// Takes the values literally.
  func apply(to head: Head) { apply(to: head) { $0.literal } }

  /// Replaces the variables in values.
  func apply(to head: Head, of info: StreamInfo, on worker: Worker) {
    apply(to: head) { addition in
      guard let format = addition.format else { return addition.literal }
      info.end = worker.loop.now
      let value = format.text(info, now: worker.environment.wallClock(), missing: "")
      return value.isFieldValue ? value : ""
    }
  }

  /// As in Envoy, a layer's variables do not see its own additions, and an empty value adds no header. It still replaces the
  /// client's, which the service would otherwise trust.
  private func apply(to head: Head, value: (Addition) -> String) {
    for (removals, additions) in layers {
      for name in removals { head.headers[name] = nil }
      for (addition, value) in zip(additions, additions.map(value)) {
        if addition.replaces { head.headers[addition.name] = nil }
        if !value.isEmpty { head.headers.add(addition.name, value) }
      }
    }
  }
}
