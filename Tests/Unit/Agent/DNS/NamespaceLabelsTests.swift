import Model
@testable import ProconsulDNS
import Testing

@Suite struct NamespaceLabelsTests {
  @Test(
    arguments: [
      (NamespaceLabels.understood, "web.service", "usual web.service"),
      (.understood, "web.service.shop.ns", "shop web.service"),
      (.understood, "web.service.dc2.dc.shop.ns.default.ap", "shop web.service.dc2.dc"),
      (.understood, "web.service.shop.dc2", "shop web.service.dc2"),
      (.understood, "web.service.dc2", "usual web.service.dc2"),
      (.preferred, "web.service.shop", "shop web.service"),
      (.understood, "web.service.ns", "usual web.service.ns"),
      (.understood, "web.service.service.ns", "service web.service"),
      (.preferred, "n1.node.dc2", "usual n1.node.dc2"),
      (.understood, "web.service.east.ap", "east/usual web.service"),
      (.understood, "web.service.east.ap.shop.ns", "east/shop web.service"),
      (.understood, "n1.node.east.ap.dc2.dc", "east/usual n1.node.dc2.dc"),
      (.understood, "web.service.*.ap", nil), (.understood, "web.service.*.ns", nil),
      (.refused, "web.service.shop.ns", "default web.service.shop.ns"),
    ] as [(NamespaceLabels, String, String?)])
  func theLabelsOfANamespaceAreTakenOut(mode: NamespaceLabels, name: String, expected: String?) {
    var labels = name.split(separator: ".").map(String.init)
    let scope = mode.takeScope(from: &labels, usual: Scope(namespace: "usual", partition: ""))
    #expect(scope.map { "\($0) \(labels.joined(separator: "."))" } == expected)
  }
}
