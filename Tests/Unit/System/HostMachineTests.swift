import ProconsulSystem
import Testing

@Suite struct HostMachineTests {
  private static let service = "/system.slice/consul.service"
  private static let version1 = "5:cpuset:/other\n4:memory:\(service)\n2:cpu,cpuacct:\(service)\n0::\(service)\n"
  private static let version2 = "0::\(service)\n"

  @Test(
    arguments: [
      (version2, ["\(service)/memory.max": "max\n"], nil),
      (version2, ["\(service)/memory.max": "4096\n", "/system.slice/memory.max": "8192\n"], 4096),
      (version2, ["\(service)/memory.max": "max\n", "/system.slice/memory.max": "8192\n"], 8192),
      (version2, ["/user.slice/memory.max": "8192\n"], nil),
      (version1, ["/memory/system.slice/memory.limit_in_bytes": "8192\n"], 8192),
      // A container has its own group mounted as the root.
      ("4:memory:/docker/1f\n", ["/memory/memory.limit_in_bytes": "8192\n"], 8192),
      ("4:memory:/\n", ["/memory/memory.stat": "cache 7\nhierarchical_memory_limit 8192\nrss 9\n"], 8192),
      ("0::/\n", ["/memory.max": "8192\n"], 8192),
      ("", ["/memory.max": "8192\n"], 8192),
    ] as [(String, [String: String], Int?)])
  func theLowestMemoryLimitOfAGroupAndItsAncestorsCounts(membership: String, files: [String: String], limit: Int?) {
    #expect(ControlGroup(membership: membership) { files[$0] ?? "" }.memoryLimit == limit)
  }

  @Test(
    arguments: [
      (version2, ["\(service)/cpu.max": "max 100000\n"], nil),
      (version2, ["\(service)/cpu.max": "10000 100000\n"], 1),
      (version2, ["\(service)/cpu.max": "200000 100000\n"], 2),
      (version2, ["\(service)/cpu.max": "800000 100000\n", "/system.slice/cpu.max": "250000 100000\n"], 3),
      (version2, ["\(service)/cpu.max": "100000 0\n"], nil),
      (version1, ["/cpu\(service)/cpu.cfs_quota_us": "-1\n", "/cpu\(service)/cpu.cfs_period_us": "100000\n"], nil),
      (version1, ["/cpu\(service)/cpu.cfs_quota_us": "75000\n", "/cpu\(service)/cpu.cfs_period_us": "50000\n"], 2),
    ] as [(String, [String: String], Int?)])
  func aQuotaIsRoundedUpToWholeProcessors(membership: String, files: [String: String], limit: Int?) {
    #expect(ControlGroup(membership: membership) { files[$0] ?? "" }.processorLimit == limit)
  }

  @Test(arguments: [("root", 0), ("consul", 100), ("cons", nil), ("broken", nil), ("x", nil)] as [(String, UInt32?)])
  func aUserIsFoundByItsWholeName(name: String, id: UInt32?) {
    let entries = "root:x:0:0::/root:/bin/sh\n\nbroken:x\nconsul::100:1000:::"
    #expect(HostMachine.userID(named: name, in: Array(entries.utf8)) == id)
  }
}
