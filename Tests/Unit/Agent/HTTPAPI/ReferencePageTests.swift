import Foundation
import ProconsulTestSupport
import Testing

@testable import ProconsulHTTPAPI
@testable import ProconsulHTTPServer
@testable import ProconsulRoutes
@testable import ProconsulTelemetry

private func expectCurrent(_ path: String, _ markdown: String) throws {
  let isCurrent = try Repository.isCurrent(path, markdown)
  #expect(isCurrent, "\(path) is out of date: run `make docs`")
}

@Suite struct APIReferencePageTests {
  @Test func pageMatchesTheRouteTable() throws {
    try expectCurrent("docs/reference/http-api.md", APIReference.markdown)
  }

  @Test func everyRouteIsOnThePage() {
    let page = APIReference.markdown
    for endpoint in Endpoints.all {
      for route in endpoint.routes where route.isOffered {
        let name = "\(route.method.name) \(endpoint.path)\(route.documentation.suffix)"
        #expect(page.contains("`\(name)`"), "\(name) is in no section")
        #expect(!route.documentation.summary.isEmpty, "\(name)")
        #expect(endpoint.path.hasSuffix("/") != route.documentation.suffix.isEmpty, "\(name)")
      }
    }
  }

  @Test func routesThatAlwaysNeedAPermissionNameIt() {
    for endpoint in Endpoints.all {
      for route in endpoint.routes {
        switch route.authorization {
        case .open: #expect(route.documentation.needs.isEmpty, "\(endpoint.path)")
        case .requires: #expect(!route.documentation.needs.isEmpty, "\(endpoint.path)")
        case .handler, .servers: break
        }
      }
    }
  }
}

@Suite struct MetricsReferencePageTests {
  @Test func pageMatchesTheDefinitions() throws {
    try expectCurrent("docs/reference/metrics.md", MetricsReference.markdown)
  }

  /// Finds only names that are written out in full, not those built at run time.
  @Test func everyMetricInTheSourcesIsDefined() throws {
    let defined = Set(MetricDefinition.sections.flatMap(\.metrics).map(\.name))
    let registration = try NSRegularExpression(
      pattern:
        #"(?:[cC]ounter|gauge|setGauges|sample|Metrics\.duration|OperationMetrics|MetricLevel)\(\s*"(\w[\w-]*\.[\w.:-]+)""#
    )
    let root = Repository.file("Sources")
    var found: Set<String> = []
    for path in try FileManager.default.subpathsOfDirectory(atPath: root.path) {
      guard path.hasSuffix(".swift"), !path.contains("/Telemetry/Metrics/"), !path.contains("/DataPlane/") else {
        continue
      }
      let source = try String(decoding: Data(contentsOf: root.appendingPathComponent(path)), as: UTF8.self)
      for match in registration.matches(in: source, range: NSRange(source.startIndex..., in: source)) {
        found.insert(NSString(string: source).substring(with: match.range(at: 1)))
      }
    }
    #expect(found.contains("raft.apply"))
    let missing = found.subtracting(defined)
    #expect(missing.sorted() == [])
  }
}
