import Model

/// Validates the service and check blocks of configuration files against the schemas of their records. Reports every
/// unknown key and wrong type, under the names used in the file.
struct DefinitionReader {
  private(set) var unknown: [String] = []
  private(set) var mismatches: [String] = []

  mutating func check(_ block: DynamicObject, _ kind: SettingType.DefinitionKind, path: String) {
    switch kind {
    case .service: members(block, ServiceDefinition.schema.fields, path, isService: true)
    case .check: members(block, CheckDefinition.schema.fields, path)
    }
  }

  private mutating func members(_ block: DynamicObject, _ fields: [Field], _ path: String, isService: Bool = false) {
    for (key, value) in block {
      let inner = "\(path).\(key)"
      if case .null = value { continue }
      guard let field = Self.field(key, fields) else {
        unknown.append(inner)
        continue
      }
      if isService, ["Check", "Checks"].contains(field.name) {
        // One block or several: two `check` blocks are two checks.
        records(value, Self.checkFields, inner)
      } else if isService, field.name == "Connect" {
        connect(value, inner)
      } else {
        self.value(value, field, inner)
      }
    }
  }

  /// The keys of a check inside a service. The service and token keys of a standalone check are accepted but ignored: the
  /// check always belongs to the enclosing service and uses its token.
  private static let checkFields =
    CheckType.schema.fields + CheckDefinition.schema.fields.filter { ["ServiceID", "Token"].contains($0.name) }

  private static func field(_ key: String, _ fields: [Field]) -> Field? {
    fields.first { field in matches(key, field.name) || field.aliases.contains { matches(key, $0) } }
  }

  /// Names match without regard to case and underscores: `service_id` is `ServiceID`.
  private static func matches(_ a: String, _ b: String) -> Bool {
    var rest = b.utf8[...]
    for byte in a.utf8 where byte != UInt8(ascii: "_") {
      while rest.first == UInt8(ascii: "_") { rest.removeFirst() }
      guard let other = rest.popFirst(), byte.asciiLowercased == other.asciiLowercased else { return false }
    }
    return rest.allSatisfy { $0 == UInt8(ascii: "_") }
  }

  /// A service's `connect { … }` block, including managed proxies, which the record has no field for.
  private mutating func connect(_ value: Dynamic, _ path: String) {
    guard let block = value.singleObject else { return mismatches.append(ExpectedValue.block.mismatch(path, value)) }
    for (key, value) in block {
      if Self.matches(key, "proxy") {
        managedProxy(value, "\(path).\(key)")
      } else {
        members(DynamicObject([(key, value)]), ServiceConnect.schema.fields, path)
      }
    }
  }

  private mutating func managedProxy(_ value: Dynamic, _ path: String) {
    guard let block = value.singleObject else { return mismatches.append(ExpectedValue.block.mismatch(path, value)) }
    for (key, value) in block {
      let inner = "\(path).\(key)"
      if Self.matches(key, "command") {
        strings(value, inner)
      } else if Self.matches(key, "exec_mode") {
        if value.string == nil { mismatches.append(ExpectedValue.text.mismatch(inner, value)) }
      } else if Self.matches(key, "upstreams") {
        records(value, Upstream.schema.fields, inner)
      } else if Self.matches(key, "config") {
        guard let config = value.singleObject else {
          return mismatches.append(ExpectedValue.block.mismatch(inner, value))
        }
        if let upstreams = config["upstreams"] { records(upstreams, Upstream.schema.fields, "\(inner).upstreams") }
      } else {
        unknown.append(inner)
      }
    }
  }

  // MARK: Values

  private mutating func value(_ value: Dynamic, _ field: Field, _ path: String) {
    switch field.shape {
    case .record(let fields):
      guard let block = value.singleObject else { return mismatches.append(ExpectedValue.block.mismatch(path, value)) }
      members(block, fields, path, isService: field.name == "SidecarService")
    case .records(let fields): records(value, fields, path)
    case .recordMap(let fields):
      guard let block = value.singleObject else { return mismatches.append(ExpectedValue.block.mismatch(path, value)) }
      for (key, value) in block { records(value, fields, "\(path)[\(key)]", allowsList: false) }
    case .strings: strings(value, path)
    case .map:
      guard let block = value.singleObject else { return mismatches.append(ExpectedValue.block.mismatch(path, value)) }
      for (key, value) in block where value.string == nil && value != .null {
        mismatches.append(ExpectedValue.text.mismatch("\(path)[\(key)]", value))
      }
    case .string, .int, .uint, .double, .bool: scalar(value, field, path)
    case .dynamic, .lists, .hidden: break
    }
  }

  private mutating func records(_ value: Dynamic, _ fields: [Field], _ path: String, allowsList: Bool = true) {
    let elements = allowsList ? value.elements : [value]
    for (index, element) in elements.enumerated() {
      let place = elements.count == 1 && value.array == nil ? path : "\(path)[\(index)]"
      guard let block = element.singleObject else {
        mismatches.append(ExpectedValue.block.mismatch(place, element))
        continue
      }
      members(block, fields, place)
    }
  }

  private mutating func strings(_ value: Dynamic, _ path: String) {
    guard let elements = value.array else {
      return mismatches.append(ExpectedValue.list.mismatch(path, value))
    }
    for (index, element) in elements.enumerated() where element.string == nil && element != .null {
      mismatches.append(ExpectedValue.text.mismatch("\(path)[\(index)]", element))
    }
  }

  private mutating func scalar(_ value: Dynamic, _ field: Field, _ path: String) {
    var value = value
    if let elements = value.array, elements.count == 1 { value = elements[0] }
    // Durations in configuration files are strings. A bare number would mean nanoseconds, which is never intended.
    let isDuration = field.options.contains(.durationText)
    switch (isDuration ? .string : field.shape, value) {
    case (.string, .string), (.bool, .bool), (.double, .double), (.double, .int): return
    case (.int, .int), (.uint, .int), (.uint, .uint), (.int, .double), (.uint, .double): return
    case (.int, .string(let text)), (.uint, .string(let text)): if Int64(text) != nil { return }
    case (.bool, .string(let text)): if Bool(text.lowercased()) != nil { return }
    default: break
    }
    let expected: ExpectedValue =
      switch field.shape {
      case _ where isDuration: .duration
      case .bool: .bool
      case .int, .uint: .int
      case .double: .double
      default: .text
      }
    mismatches.append(expected.mismatch(path, value))
  }
}
