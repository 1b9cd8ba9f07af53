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
      let source = place.read(query.service)
      let text: Interpolation
      do throws(Interpolation.Problem) {
        text = try Interpolation(source)
      } catch {
        throw .template("cannot parse '\(source)' in Service.\(place): \(error)")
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
        throw .template("cannot evaluate '\(place.read(query.service))' in Service.\(place): \(error)")
      }
      size += rendered.utf8.count
      guard size <= Self.sizeMax else { throw .template("the rendered strings exceed \(Self.sizeMax) bytes") }
      place.write(rendered, to: &result.service)
    }
    if query.template.removeEmptyTags { result.service.tags.removeAll(where: \.isEmpty) }
    return result
  }
}

/// A string field in the service part of a query.
enum TemplateField: Sendable, CustomStringConvertible {
  case service, samenessGroup, near, peer, namespace, partition
  case datacenter(Int)
  case targetPeer(Int)
  case targetDatacenter(Int)
  case targetNamespace(Int)
  case targetPartition(Int)
  case ignoredCheck(Int)
  case tag(Int)
  case nodeMeta(String)
  case serviceMeta(String)

  static func all(of service: ServiceQuery) -> [TemplateField] {
    var all: [TemplateField] = [.service, .samenessGroup]
    all += service.failover.datacenters.indices.map { .datacenter($0) }
    for index in service.failover.targets.indices {
      all += [.targetPeer(index), .targetDatacenter(index), .targetNamespace(index), .targetPartition(index)]
    }
    all += service.ignoreCheckIDs.indices.map { .ignoredCheck($0) }
    all.append(.near)
    all += service.tags.indices.map { .tag($0) }
    all += service.nodeMeta.keys.map { .nodeMeta($0) }
    all += service.serviceMeta.keys.map { .serviceMeta($0) }
    all += [.peer, .namespace, .partition]
    return all
  }

  func read(_ service: ServiceQuery) -> String {
    switch self {
    case .service: service.service
    case .samenessGroup: service.samenessGroup
    case .near: service.near
    case .peer: service.peer
    case .namespace: service.scope.namespace
    case .partition: service.scope.partition
    case .targetNamespace(let index): service.failover.targets[index].namespace
    case .targetPartition(let index): service.failover.targets[index].partition
    case .datacenter(let index): service.failover.datacenters[index]
    case .targetPeer(let index): service.failover.targets[index].peer
    case .targetDatacenter(let index): service.failover.targets[index].datacenter
    case .ignoredCheck(let index): service.ignoreCheckIDs[index]
    case .tag(let index): service.tags[index]
    case .nodeMeta(let key): service.nodeMeta[key] ?? ""
    case .serviceMeta(let key): service.serviceMeta[key] ?? ""
    }
  }

  func write(_ text: String, to service: inout ServiceQuery) {
    switch self {
    case .service: service.service = text
    case .samenessGroup: service.samenessGroup = text
    case .near: service.near = text
    case .peer: service.peer = text
    case .namespace: service.scope = service.scope.with(namespace: text)
    case .partition: service.scope = service.scope.with(partition: text)
    case .targetNamespace(let index): service.failover.targets[index].namespace = text
    case .targetPartition(let index): service.failover.targets[index].partition = text
    case .datacenter(let index): service.failover.datacenters[index] = text
    case .targetPeer(let index): service.failover.targets[index].peer = text
    case .targetDatacenter(let index): service.failover.targets[index].datacenter = text
    case .ignoredCheck(let index): service.ignoreCheckIDs[index] = text
    case .tag(let index): service.tags[index] = text
    case .nodeMeta(let key): service.nodeMeta[key] = text
    case .serviceMeta(let key): service.serviceMeta[key] = text
    }
  }

  var description: String {
    switch self {
    case .service: "Service"
    case .samenessGroup: "SamenessGroup"
    case .near: "Near"
    case .peer: "Peer"
    case .namespace: "Namespace"
    case .partition: "Partition"
    case .targetNamespace(let index): "Failover.Targets[\(index)].Namespace"
    case .targetPartition(let index): "Failover.Targets[\(index)].Partition"
    case .datacenter(let index): "Failover.Datacenters[\(index)]"
    case .targetPeer(let index): "Failover.Targets[\(index)].Peer"
    case .targetDatacenter(let index): "Failover.Targets[\(index)].Datacenter"
    case .ignoredCheck(let index): "IgnoreCheckIDs[\(index)]"
    case .tag(let index): "Tags[\(index)]"
    case .nodeMeta(let key): "NodeMeta[\(key)]"
    case .serviceMeta(let key): "ServiceMeta[\(key)]"
    }
  }
}
