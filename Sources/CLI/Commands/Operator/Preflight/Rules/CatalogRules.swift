import Model
import ProconsulBaseSubjects
import ProconsulRoutes

/// Service instances, prepared queries and keys, judged by the rules for writing them.
enum CatalogRules {
  /// - Parameter instance: an element of `GET /v1/health/service/NAME`.
  static func findings(instance: Dynamic) -> [Finding] {
    let shown = instance["Service"] ?? .null
    let item = "\(shown["ID"]?.string ?? "") on \(instance["Node"]?["Node"]?.string ?? "")"
    let known = KnownFields(shown, NodeService.self)
    var findings = known.findings(.services, item: item)
    let service: NodeService
    do {
      service = try NodeService(from: known.value, DecodingContext(.api))
    } catch {
      return findings + [.rejected(.services, error, item: item)]
    }
    let problems = service.problems + [PartLimits.problem(service)].compactMap(\.self)
    findings += problems.map { .rejected(.services, $0, item: item) }
    let proxy = service.proxy.value
    if !service.proxyCode.isEmpty { findings.append(MeshRules.proxyCode(.services, item: item)) }
    if proxy.transparentProxy.dialedDirectly {
      findings.append(
        Finding(
          .warning, .services, "DialedDirectly in a registration is ignored.",
          remedy: "Set it in service-defaults, or declare explicit upstreams.", item: item))
    }
    return findings + MeshRules.findings(proxyConfig: proxy.config, .services, item: item)
  }

  /// - Parameter query: an element of `GET /v1/query`.
  static func findings(query shown: Dynamic) -> [Finding] {
    // Whoever knows the whole ID may execute the query.
    let name = shown["Name"]?.string ?? ""
    let item = name.isEmpty ? String(shown["ID"]?.string?.prefix(8) ?? "") : name
    let known = KnownFields(shown, PreparedQuery.self)
    var findings = known.findings(.queries, item: item)
    do {
      let query = try PreparedQuery(from: known.value, DecodingContext(.api))
      if let problem = PreparedQueryRules.problem(ofStored: query) {
        findings.append(.rejected(.queries, problem, item: item))
      }
    } catch {
      findings.append(.rejected(.queries, error, item: item))
    }
    return findings
  }

  static func findings(key: String) -> [Finding] {
    guard let problem = KeyName.problem(key) else { return [] }
    return [
      Finding(
        .warning, .kv, "These keys could be read and deleted, but not written: \(problem)",
        remedy: "Rename them, or set disable_kv_key_validation = true on each agent as you migrate it.",
        item: key.goQuoted)
    ]
  }
}
