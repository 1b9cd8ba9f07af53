import ProconsulTestIsolation
import Testing

@testable import ProconsulSystem
@testable import ProconsulTelemetry

#if canImport(Glibc)
  import Glibc
#endif

private func lines(_ dialect: MetricsLines.Dialect, _ change: MetricChange, host: String? = nil) -> [String] {
  var settings = MetricsSettings()
  settings.hostName = host
  return MetricsLines(dialect: dialect, settings: settings).lines(change)
}

private let labels = [MetricLabel("method", "GET"), MetricLabel("path", "v1_kv_")]

@Test(arguments: [
  (MetricChange.Value.counter(3), ["consul.api.http.GET.v1_kv_:3.000000|c"]),
  (.gauge(0.5), ["consul.vm.api.http.GET.v1_kv_:0.500000|g"]),
  (.sample([1, 2.5], rate: 1), ["consul.api.http.GET.v1_kv_:1.000000|ms", "consul.api.http.GET.v1_kv_:2.500000|ms"]),
  (.sample([4], rate: 0.25), ["consul.api.http.GET.v1_kv_:4.000000|ms|@0.250000"]),
])
func statsdLinesPutLabelsIntoTheName(value: MetricChange.Value, expected: [String]) {
  #expect(lines(.plain, MetricChange(name: "api.http", labels: labels, value: value), host: "vm") == expected)
}

@Test func dogstatsdLinesHaveTagsAndNoHost() {
  let change = MetricChange(name: "raft.peers", labels: labels, value: .gauge(3))
  #expect(
    lines(.tagged(["env:test"]), change, host: "vm") == [
      "consul.raft.peers:3.000000|g|#env:test,method:GET,path:v1_kv_"
    ])
  #expect(
    lines(.tagged([]), MetricChange(name: "a", labels: [], value: .counter(1))) == ["consul.a:1.000000|c"])
}

@Test(arguments: [
  (1e12, "1000000000000.000000"), (1_234_567_890_123_456, "1234567890123456.000000"),
  (-2.5e13, "-25000000000000.000000"),
  (1e22, "10000000000000000000000.000000"), (0.1, "0.100000"), (999_999.999_999_6, "1000000.000000"),
  (.leastNonzeroMagnitude, "0.000000"), (0, "0.000000"),
])
func numbersAreWrittenWhole(value: Double, expected: String) {
  let change = { MetricChange(name: "a", labels: [], value: $0) }
  #expect(lines(.plain, change(.counter(value))) == ["consul.a:\(expected)|c"])
  #expect(lines(.tagged([]), change(.gauge(value))) == ["consul.a:\(expected)|g"])
}

@Test func theLargestNumberFits() throws {
  let text = try #require(MetricsLines.number(-Double.greatestFiniteMagnitude))
  #expect(text.utf8.count == 317 && text.hasPrefix("-17976931348623157") && text.hasSuffix(".000000"))
}

@Test(arguments: [Double.nan, .infinity, -.infinity])
func nonFiniteValuesAreNotSent(value: Double) {
  for value in [MetricChange.Value.gauge(value), .counter(value), .sample([Float(value)], rate: 1)] {
    #expect(lines(.plain, MetricChange(name: "a", labels: [], value: value)).isEmpty)
  }
  let mixed = MetricChange.Value.sample([Float(value), 2], rate: 1)
  #expect(lines(.plain, MetricChange(name: "a", labels: [], value: mixed)) == ["consul.a:2.000000|ms"])
}

@Test(arguments: [(-0.5, "-0.500000"), (-0.0, "-0.000000")])
func gaugesBelowZeroAreSetAndNotLowered(value: Double, expected: String) {
  let change = MetricChange(name: "a", labels: [], value: .gauge(value))
  #expect(lines(.plain, change) == ["consul.a:0|g\nconsul.a:\(expected)|g"])
  #expect(lines(.tagged([]), change) == ["consul.a:\(expected)|g"])
}

@Test func syntaxCharactersAreReplaced() {
  let change = MetricChange(name: "a:b c", labels: [MetricLabel("k", "x|y\nz")], value: .counter(1))
  #expect(lines(.plain, change) == ["consul.a_b_c.x_y_z:1.000000|c"])
  #expect(lines(.tagged([]), change) == ["consul.a_b_c:1.000000|c|#k:x_y_z"])
}

@Test func changesAreTakenOnce() throws {
  let registry = MetricsRegistry(now: 1000)
  registry.detail.set(.values)
  registry.counter("c").increment(by: 2)
  registry.counter("c").increment()
  registry.gauge("g").set(7)
  for value in 0..<(MetricCell.unsentMax * 2) { registry.sample("s").record(Double(value)) }
  let changes = Dictionary(uniqueKeysWithValues: registry.takeChanges().map { ($0.name, $0.value) })
  #expect(changes["c"] == .counter(3))
  #expect(changes["g"] == .gauge(7))
  guard case .sample(let values, let rate) = changes["s"] else { throw Missing() }
  #expect(values.count == MetricCell.unsentMax)
  #expect(rate == 0.5)
  #expect(registry.takeChanges().isEmpty)
}

private struct Missing: Error {}

@Test func packetsHoldWholeLines() {
  var packer = LinePacker(limit: 10)
  for line in ["aaaa", "bbbb", "cc", "longer than the limit"] { packer.add(line) }
  #expect(
    packer.packets.map { String(decoding: $0, as: UTF8.self) } == ["aaaa\nbbbb\n", "cc\n", "longer than the limit\n"])
}

@Suite(.exclusive) struct MetricsConnectionTests {
  @Test func datagramsArriveWhereTheAddressSays() throws {
    let host = Loopback.address()
    let receiver = socket(AF_INET, Int32(SOCK_DGRAM.rawValue), 0)
    defer { close(receiver) }
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = inet_addr(host)
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let bound = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(receiver, $0, length) == 0 && getsockname(receiver, $0, &length) == 0
      }
    }
    #expect(bound)
    let connection = MetricsConnection(
      try MetricsAddress("\(host):\(UInt16(bigEndian: address.sin_port))", usual: .datagram))
    #expect(connection.send([Array("consul.a:1.000000|c\n".utf8)]))
    var buffer = [UInt8](repeating: 0, count: 100)
    let count = recv(receiver, &buffer, buffer.count, 0)
    #expect(String(decoding: buffer.prefix(max(count, 0)), as: UTF8.self) == "consul.a:1.000000|c\n")
  }

  @Test func unreachableServersAreNoError() throws {
    let connection = MetricsConnection(try MetricsAddress("\(Loopback.address()):1", usual: .stream))
    #expect(!connection.send([[1]]))
    #expect(connection.problem == "Connection refused")
  }
}

@Test func processMetricsAreAvailable() {
  let status = ProcessStatus.read()
  #expect(status.residentBytes > 0)
  #expect(status.openDescriptors > 0)
  #expect(status.threads > 0)
  #expect(status.startSeconds > 1_000_000_000)
}
