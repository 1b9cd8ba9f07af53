import Foundation
import Model

/// The fields of Consul's structures and the arguments of its methods, as recorded.
struct ConsulStructs {
  private struct Member: Decodable {
    var name: String
    var type: String
  }

  private struct Description: Decodable {
    var structs: [String: [Member]]
    var configEntryKinds: [String: String]
  }

  private struct Method: Decodable { var args: String }

  private let description: Description
  /// The type of the argument, by the name of the method.
  let arguments: [String: String]

  init() throws {
    func read<Value: Decodable>(_ name: String, _ keys: JSONDecoder.KeyDecodingStrategy) throws -> Value {
      let decoder = JSONDecoder()
      decoder.keyDecodingStrategy = keys
      return try decoder.decode(Value.self, from: Data(contentsOf: Recordings.folder.appending(path: "schema/\(name)")))
    }
    description = try read("structs.json", .convertFromSnakeCase)
    let services: [String: [String: Method]] = try read("rpc.json", .useDefaultKeys)
    arguments = Dictionary(
      uniqueKeysWithValues: services.flatMap { service, methods in methods.map { ("\(service).\($0)", $1.args) } })
  }

  var configEntryKinds: [String] { description.configEntryKinds.keys.sorted() }

  /// MessagePack of a value in which every field is set.
  func filled(_ type: String) -> [UInt8] {
    var writer = MessagePackWriter()
    write(type, within: [], &writer)
    return writer.bytes
  }

  /// The same for a request with a config entry.
  func filledRequest(kind: String) -> [UInt8] {
    let entry = filled(description.configEntryKinds[kind] ?? "")
    var inner = MessagePackWriter()
    inner.string(kind)
    inner.mapHeader(1)
    inner.string("Entry")
    if kind == "proxy-defaults" { inner.binary(entry) } else { inner.raw(entry) }
    var writer = MessagePackWriter()
    writer.binary(inner.bytes)
    return writer.bytes
  }

  private func write(_ type: String, within outer: [String], _ writer: inout MessagePackWriter) {
    if type.hasPrefix("*") { return write(String(type.dropFirst()), within: outer, &writer) }
    if type.hasPrefix("[]") {
      writer.arrayHeader(1)
      return write(String(type.dropFirst(2)), within: outer, &writer)
    }
    if type.hasPrefix("map["), let end = type.firstIndex(of: "]") {
      writer.mapHeader(1)
      write(String(type[..<end].dropFirst(4)), within: outer, &writer)
      return write(String(type[end...].dropFirst()), within: outer, &writer)
    }
    switch type {
    case "string", "bytes", "any": writer.string("x")
    case "bool": writer.bool(true)
    case "time": Timestamp(unixSeconds: 1).encode(&writer)
    case _ where outer.contains(type): writer.null()
    default:
      // What remains are numbers.
      guard let members = description.structs[type] else { return writer.integer(1) }
      writer.mapHeader(members.count)
      for member in members {
        writer.string(member.name)
        write(member.type, within: outer + [type], &writer)
      }
    }
  }
}
