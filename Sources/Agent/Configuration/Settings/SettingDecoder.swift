import Model

/// Decodes one parsed source according to the table. Continues after errors, to report all of them.
struct SettingDecoder {
  private(set) var values = SettingValues()
  /// Paths of unknown keys.
  private(set) var unknown: [String] = []
  /// Messages for values of the wrong type.
  private(set) var mismatches: [String] = []

  /// Decodes a whole document.
  ///
  /// - Throws: `ConfigurationError.unknownKeys` or `.wrongTypes` with all errors.
  static func decode(_ document: DynamicObject) throws(ConfigurationError) -> SettingValues {
    var decoder = SettingDecoder()
    decoder.decode(document, SettingTable.root, prefix: "", shown: "")
    // Like Consul, report wrong types before unknown keys.
    guard decoder.mismatches.isEmpty else { throw .wrongTypes(decoder.mismatches.sorted()) }
    guard decoder.unknown.isEmpty else { throw .unknownKeys(decoder.unknown.sorted()) }
    return decoder.values
  }

  /// - Parameters:
  ///   - prefix: the canonical path of the block, with a trailing dot.
  ///   - shown: the same as written in the file.
  private mutating func decode(_ object: DynamicObject, _ node: SettingNode, prefix: String, shown: String) {
    for (key, value) in object {
      if case .null = value {
        if case (let name, .setting(let setting))? = node.member(key), setting.traits.contains(.nullIsEmpty) {
          add("", at: prefix + name, setting.type)
        }
        continue
      }
      guard let (name, member) = node.member(key) else {
        unknown.append(shown + key)
        continue
      }
      switch member {
      case .block(let inner):
        guard let block = unwrapped(value).object else {
          mismatches.append(ExpectedValue.block.mismatch(shown + key, value))
          continue
        }
        decode(block, inner, prefix: prefix + name + ".", shown: shown + key + ".")
      case .setting(let setting):
        let path = prefix + name
        guard !setting.traits.contains(.unwritable) else {
          unknown.append(shown + key)
          continue
        }
        guard let decoded = decode(value, setting.type, shown + key) else { continue }
        add(decoded, at: path, setting.type)
      }
    }
  }

  /// Two spellings of one key in the same file are merged like two sources.
  private mutating func add(_ value: Dynamic, at path: String, _ type: SettingType) {
    var one = SettingValues()
    one[path] = value
    values.merge(one)
  }

  /// The value converted to its type, or nil after recording an error.
  private mutating func decode(_ value: Dynamic, _ type: SettingType, _ path: String) -> Dynamic? {
    switch type {
    case .bool, .int, .double, .string, .duration: scalar(unwrapped(value), type, path)
    case .strings: strings(value, path)
    case .stringMap, .durationMap: stringMap(value, path)
    case .object: object(value, path)
    case .objects: objects(value, path)
    case .blocks(let settings): blocks(value, settings, path)
    case .namedBlocks(let settings): namedBlocks(value, settings, path)
    case .definitions(let kind): definitions(value, kind, path)
    }
  }

  private mutating func scalar(_ value: Dynamic, _ type: SettingType, _ path: String) -> Dynamic? {
    switch (type, value) {
    case (.bool, .bool), (.int, .int), (.double, .double), (.string, .string), (.duration, .string): return value
    case (.double, .int(let number)): return .double(Double(number))
    case (.int, .double(let number)):
      if let whole = Int64(exactly: number.rounded(.towardZero)) { return .int(whole) }
    // Templating tools often quote all values.
    case (.int, .string(let text)): if let number = Int64(text) { return .int(number) }
    case (.double, .string(let text)): if let number = Double(text), number.isFinite { return .double(number) }
    case (.bool, .string(let text)): if let flag = Bool(text.lowercased()) { return .bool(flag) }
    default: break
    }
    mismatches.append(type.expected.mismatch(path, value))
    return nil
  }

  private mutating func strings(_ value: Dynamic, _ path: String) -> Dynamic? {
    guard case .array(let elements) = value else {
      mismatches.append(ExpectedValue.list.mismatch(path, value))
      return nil
    }
    for (index, element) in elements.enumerated() where element.string == nil && element != .null {
      mismatches.append(ExpectedValue.text.mismatch("\(path)[\(index)]", element))
    }
    return .array(elements.filter { $0.string != nil })
  }

  private mutating func stringMap(_ value: Dynamic, _ path: String) -> Dynamic? {
    guard let members = unwrapped(value).object else {
      mismatches.append(ExpectedValue.block.mismatch(path, value))
      return nil
    }
    var result = DynamicObject()
    for (key, value) in members {
      // Templates write null for a variable without a value.
      let value = value == .null ? "" : unwrapped(value)
      if value.string == nil {
        mismatches.append(ExpectedValue.text.mismatch("\(path)[\(key)]", value))
      }
      result[key] = value
    }
    return .object(result)
  }

  private mutating func object(_ value: Dynamic, _ path: String) -> Dynamic? {
    let value = unwrapped(value)
    if value.object != nil { return value }
    mismatches.append(ExpectedValue.block.mismatch(path, value))
    return nil
  }

  /// A list of objects; a single object is accepted, too.
  private mutating func objects(_ value: Dynamic, _ path: String) -> Dynamic? {
    let elements = value.array?.filter { $0 != .null }.map(unwrapped) ?? [value]
    for (index, element) in elements.enumerated() where element.object == nil {
      mismatches.append(ExpectedValue.block.mismatch("\(path)[\(index)]", element))
    }
    return .array(elements.filter { $0.object != nil })
  }

  private mutating func blocks(_ value: Dynamic, _ settings: [Setting], _ path: String) -> Dynamic? {
    guard case .array(let elements) = objects(value, path) else { return nil }
    return .array(elements.enumerated().map { block($1, settings, "\(path)[\($0)]") })
  }

  private mutating func namedBlocks(_ value: Dynamic, _ settings: [Setting], _ path: String) -> Dynamic? {
    guard case .object(let named) = object(value, path) else { return nil }
    var result = DynamicObject()
    for (name, value) in named {
      guard case .object = unwrapped(value) else {
        mismatches.append(ExpectedValue.block.mismatch("\(path)[\(name)]", value))
        continue
      }
      result[name] = block(unwrapped(value), settings, "\(path)[\(name)]")
    }
    return .object(result)
  }

  private mutating func block(_ value: Dynamic, _ settings: [Setting], _ path: String) -> Dynamic {
    let node = SettingNode(settings)
    var result = DynamicObject()
    for (key, value) in value.object ?? DynamicObject() {
      guard let (name, member) = node.member(key), case .setting(let setting) = member else {
        unknown.append("\(path).\(key)")
        continue
      }
      if let decoded = decode(value, setting.type, "\(path).\(key)") { result[name] = decoded }
    }
    return .object(result)
  }

  /// Service and check blocks are validated here, and decoded into records after merging.
  private mutating func definitions(_ value: Dynamic, _ kind: SettingType.DefinitionKind, _ path: String) -> Dynamic? {
    guard case .array(let elements) = objects(value, path) else { return nil }
    var reader = DefinitionReader()
    for (index, element) in elements.enumerated() {
      let place = value.array == nil ? path : "\(path)[\(index)]"
      reader.check(element.object ?? DynamicObject(), kind, path: place)
    }
    unknown += reader.unknown
    mismatches += reader.mismatches
    return .array(elements)
  }

  // MARK: Messages

  /// Unwraps a list with one element where a single value is expected (`[{ … }]` for a block).
  private func unwrapped(_ value: Dynamic) -> Dynamic {
    if case .array(let elements) = value, elements.count == 1 { elements[0] } else { value }
  }
}
