import Model

/// A compiled template: the interpolated strings and the regular expression of a prepared query are parsed.
///
/// Every server renders a template when it is stored and again for each lookup, so work and output size are limited, far above
/// what templates for service names need.
final class QueryTemplate: Sendable {
  /// Maximum number of interpolated strings.
  private static let textMax = 4096
  /// Maximum total size of the rendered strings in bytes.
  private static let sizeMax = 1 << 20
  /// See `Pattern.groupSteps`.
  private static let stepMax = 50_000_000

  private let query: PreparedQuery
  private let pattern: Pattern?
  /// Only the strings with expressions, by their position in the record.
  private let texts: [(place: TemplateField, text: Interpolation)]

  /// - Throws: `StateError.template` for an invalid template.
  init(_ query: PreparedQuery) throws(StateError) {
    self.query = query
    guard query.template.type == QueryTemplateOptions.namePrefixMatch else {
      throw .template("unknown Template.Type '\(query.template.type)': use name_prefix_match")
    }
    pattern = try Self.pattern(query.template.regexp, isStored: true)
    var texts: [(place: TemplateField, text: Interpolation)] = []
    for place in TemplateField.all(of: query.service) {
      let source = query.service[keyPath: place.path]
      let text: Interpolation
      do throws(Interpolation.Problem) {
        text = try Interpolation(source)
      } catch {
        throw .template("cannot parse '\(source)' in Service.\(place.name): \(error)")
      }
      // Includes strings without expressions if they contain `$`, because `$$` is an escape.
      if !text.isPlain || source.contains("$") { texts.append((place, text)) }
    }
    guard texts.count <= Self.textMax else {
      throw .template("more than \(Self.textMax) strings with expressions")
    }
    self.texts = texts
    _ = try render(name: query.name, segment: "")
  }

  static func pattern(_ text: String, isStored: Bool) throws(StateError) -> Pattern? {
    if text.isEmpty { return nil }
    do throws(Pattern.Invalid) {
      return try isStored ? Pattern(stored: text) : Pattern(text)
    } catch {
      throw .template("cannot parse Template.Regexp: \(error.reason)")
    }
  }

  /// Renders the query for a name that starts with the template's name.
  func render(name: String, segment: String) throws(StateError) -> PreparedQuery {
    if let pattern, pattern.groupSteps(length: name.utf8.count) > Self.stepMax {
      throw .template("Regexp is too complex for a name of \(name.utf8.count) bytes")
    }
    let groups = pattern?.groups(in: name) ?? []
    let names = InterpolationNames(
      variables: [
        "name.full": name, "name.prefix": query.name,
        "name.suffix": String(decoding: name.utf8.dropFirst(query.name.utf8.count), as: UTF8.self),
        "agent.segment": segment,
      ],
      functions: ["match": { groups.indices.contains($0) ? groups[$0] : "" }])
    var result = query
    var size = 0
    for (place, text) in texts {
      let rendered: String
      do throws(Interpolation.Problem) {
        rendered = try text.text(names)
      } catch {
        throw .template("cannot evaluate '\(query.service[keyPath: place.path])' in Service.\(place.name): \(error)")
      }
      size += rendered.utf8.count
      guard size <= Self.sizeMax else { throw .template("the rendered strings exceed \(Self.sizeMax) bytes") }
      result.service[keyPath: place.path] = rendered
    }
    if query.template.removeEmptyTags { result.service.tags.removeAll(where: \.isEmpty) }
    return result
  }
}

/// A string field in the service part of a query.
private struct TemplateField: Sendable {
  let name: String
  let path: any WritableKeyPath<ServiceQuery, String> & Sendable

  static func all(of service: ServiceQuery) -> [TemplateField] {
    var all: [TemplateField] = []
    func add(_ name: String, _ path: any WritableKeyPath<ServiceQuery, String> & Sendable) {
      all.append(TemplateField(name: name, path: path))
    }
    add("Service", \.service)
    add("SamenessGroup", \.samenessGroup)
    for index in service.failover.datacenters.indices {
      add("Failover.Datacenters[\(index)]", \.failover.datacenters[index])
    }
    for index in service.failover.targets.indices {
      add("Failover.Targets[\(index)].Peer", \.failover.targets[index].peer)
      add("Failover.Targets[\(index)].Datacenter", \.failover.targets[index].datacenter)
      add("Failover.Targets[\(index)].Namespace", \.failover.targets[index].namespace)
      add("Failover.Targets[\(index)].Partition", \.failover.targets[index].partition)
    }
    for index in service.ignoreCheckIDs.indices { add("IgnoreCheckIDs[\(index)]", \.ignoreCheckIDs[index]) }
    add("Near", \.near)
    for index in service.tags.indices { add("Tags[\(index)]", \.tags[index]) }
    for key in service.nodeMeta.keys { add("NodeMeta[\(key)]", \.nodeMeta[text: key]) }
    for key in service.serviceMeta.keys { add("ServiceMeta[\(key)]", \.serviceMeta[text: key]) }
    add("Peer", \.peer)
    add("Namespace", \.namespaceName)
    add("Partition", \.partitionName)
    return all
  }
}

extension StringMap {
  fileprivate subscript(text key: String) -> String {
    get { self[key] ?? "" }
    set { self[key] = newValue }
  }
}

extension ServiceQuery {
  fileprivate var namespaceName: String {
    get { scope.namespace }
    set { scope = scope.with(namespace: newValue) }
  }

  fileprivate var partitionName: String {
    get { scope.partition }
    set { scope = scope.with(partition: newValue) }
  }
}
