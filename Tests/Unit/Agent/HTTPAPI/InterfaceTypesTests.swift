import Foundation
import Model
import ProconsulTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulCodec
@testable import ProconsulEnrollment
@testable import ProconsulHTTPAPI
@testable import ProconsulOperator
@testable import ProconsulPeering
@testable import ProconsulSubjects

/// The web interface's TypeScript types are written from the schemas that encode the API's answers.
@Suite struct InterfaceTypesReferencePageTests {
  private static let records: [any Record.Type] = [
    HealthCheck.self, Node.self, NodeService.self, NodeCoordinate.self, Session.self, KVEntry.self,
    RollbackOutcome.self, Intention.self, ServiceResolver.self, ServiceSplitter.self, ExportedServices.self,
    CompiledDiscoveryChain.self,
    ACLToken.self, ACLPolicy.self, ACLRole.self, ACLAuthMethod.self, ACLBindingRule.self, Peering.self,
    ResolvedExportedService.self, RaftPeer.self, AgentMember.self, Diagnosis.self, HealthProblem.self,
    UIServiceListing.self, UITopology.self, InstanceMatch.self, MeshCaller.self, ParsedDraft.self, PermissionMatch.self,
    TapFailure.self, CatalogChange.self, Namespace.self, Partition.self, TokenUses.self, LeastPolicyReport.self,
    AuditReport.self, SamenessGroup.self, ConfigReport.self, EnrollmentStatus.self, ListedMachine.self,
    JoinTokenRecord.self,
  ]

  @Test func typesMatchTheSchemas() throws {
    var declarations = TypeScriptDeclarations()
    for record in Self.records { _ = declarations.name(of: record) }
    let text =
      "// The JSON of the API's records. `make docs` writes this file from their schemas.\n" + declarations.text
    let file = Repository.file("Sources/WebUI/data/schema.ts")
    if ProcessInfo.processInfo.environment["WRITE_DOCS"] != nil { try Data(text.utf8).write(to: file) }
    let isCurrent = try String(decoding: Data(contentsOf: file), as: UTF8.self) == text
    #expect(isCurrent, "Sources/WebUI/data/schema.ts is out of date: run `make docs`")
  }
}

private struct TypeScriptDeclarations {
  private var interfaces: [String: String] = [:]

  var text: String { interfaces.sorted { $0.key < $1.key }.map { "\nexport interface \($0) {\n\($1)}\n" }.joined() }

  /// The TypeScript type of a value. Records are declared on the way.
  mutating func name(of type: any FieldValue.Type, _ options: FieldOptions = []) -> String {
    if let container = type as? any ValueContainer.Type {
      return container.typeScript(of: name(of: container.content, options.intersection(.durationText)))
    }
    if let record = type as? any Record.Type { return declare(record) }
    if type == Timestamp.self || type == Secret.self || options.contains(.durationText) { return "string" }
    if type == Bytes.self { return "string | null" }
    return switch type.shape {
    case .string: "string"
    case .int, .uint, .double: "number"
    case .bool: "boolean"
    case .strings: "string[]"
    case .map: "Record<string, string> | null"
    default: "unknown"
    }
  }

  private mutating func declare<Value: Record>(_ record: Value.Type) -> String {
    // `Node` is taken by the browser.
    let name = record == Node.self ? "CatalogNode" : "\(record)"
    guard interfaces[name] == nil else { return name }
    interfaces[name] = ""
    var members = ""
    for field in record.schema.fields where !field.options.contains(.hiddenInJSON) {
      let isOmitted = field.options.contains(.omitEmpty)
      var type = self.name(of: field.type, field.options)
      if field.options.contains(.nullWhenEmpty) { type += " | null" }
      if let plain = type.range(of: " | null"), type.hasSuffix(" | null") {
        type = type[..<plain.lowerBound] + (isOmitted ? "" : " | null")
      }
      members += "  \(field.name)\(isOmitted ? "?" : ""): \(type);\n"
    }
    interfaces[name] = members
    return name
  }
}

private protocol ValueContainer {
  static var content: any FieldValue.Type { get }
  static func typeScript(of content: String) -> String
}

extension ValueContainer {
  static func typeScript(of content: String) -> String { content }
}

extension Row: ValueContainer where Value: Record {
  fileprivate static var content: any FieldValue.Type { Value.self }
}

extension Boxed: ValueContainer {
  fileprivate static var content: any FieldValue.Type { Value.self }
}

extension Optional: ValueContainer where Wrapped: FieldValue {
  fileprivate static var content: any FieldValue.Type { Wrapped.self }
  fileprivate static func typeScript(of content: String) -> String { content + " | null" }
}

extension Array: ValueContainer where Element: FieldValue {
  fileprivate static var content: any FieldValue.Type { Element.self }
  fileprivate static func typeScript(of content: String) -> String { content + "[]" }
}

extension Dictionary: ValueContainer where Key == String, Value: FieldValue {
  fileprivate static var content: any FieldValue.Type { Value.self }
  fileprivate static func typeScript(of content: String) -> String { "Record<string, \(content)>" }
}
