import ConsulClient
import Model
import ProconsulHCL
import ProconsulMeshRules

/// Reads config entries from HCL or JSON files.
enum ConfigEntryFile {
  /// - Parameter path: `-` is standard input.
  /// - Returns: the entry, and a copy of the invocation that acts in the entry's namespace and partition.
  static func load(_ path: String, _ invocation: Invocation) async throws -> (
    entry: ConfigEntry, invocation: Invocation
  ) {
    let bytes: [UInt8]
    do {
      bytes = try invocation.text(of: path == "-" ? path : "@" + path)
    } catch {
      throw CommandFailure("Failed to load data: Failed to read file: \(error)")
    }
    let entry = try decode(bytes)
    let named = NamedScope(membersOf: (try? HCL.parse(bytes))?.plain ?? .null)
    return (entry, try await invocation.within(file: named))
  }

  static func decode(_ bytes: [UInt8]) throws -> ConfigEntry {
    let failure = "Failed to decode config entry input: "
    let document: HCLObject
    do throws(HCLError) {
      document = try HCL.parse(bytes)
    } catch {
      throw CommandFailure(failure + failure + error.description)
    }
    do { try document.requireSingleRecord() } catch { throw CommandFailure(failure + error.description) }
    do throws(ConfigEntryError) {
      return try ConfigEntry(body: document.plain, blocks: true, acceptsNamespaces: true)
    } catch {
      let lines = error.description.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
      throw CommandFailure(
        undecodable: failure
          + lines.map { $0.hasPrefix("* '") ? document.addingLine(to: $0) : $0 }.joined(separator: "\n"))
    }
  }
}
