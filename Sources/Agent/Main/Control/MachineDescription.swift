import Basics
import Model
import ProconsulSystem
import ProconsulTelemetry

/// The machine's processors, memory, disk and operating system, under Consul's field names.
struct MachineDescription {
  private typealias Member = (key: String, value: Dynamic)

  /// The disk described is the one that holds this directory.
  let dataDirectory: String

  func encodeJSON(_ writer: inout JSONWriter) {
    let description: Dynamic = [
      "Memory": .object(DynamicObject(Self.memory)), "CPU": .array(Self.processors),
      "Host": .object(DynamicObject(Self.host)), "Disk": .object(DynamicObject(disk)),
      "CollectionTime": .int(WallClock.nanoseconds),
      "Errors": .null,
    ]
    description.encodeJSON(&writer, [])
  }

  // MARK: memory

  /// Names in `/proc/meminfo` (proc(5)) and the corresponding field names.
  private static let memoryNames = [
    ("MemTotal", "total"), ("MemAvailable", "available"), ("MemFree", "free"), ("Active", "active"),
    ("Inactive", "inactive"), ("Buffers", "buffers"), ("Cached", "cached"), ("Writeback", "writeBack"),
    ("Dirty", "dirty"), ("WritebackTmp", "writeBackTmp"), ("Shmem", "shared"), ("Slab", "slab"),
    ("SReclaimable", "sreclaimable"), ("SUnreclaim", "sunreclaim"), ("PageTables", "pageTables"),
    ("SwapCached", "swapCached"), ("CommitLimit", "commitLimit"), ("Committed_AS", "committedAS"),
    ("SwapTotal", "swapTotal"), ("SwapFree", "swapFree"), ("Mapped", "mapped"), ("VmallocTotal", "vmallocTotal"),
    ("VmallocUsed", "vmallocUsed"), ("VmallocChunk", "vmallocChunk"), ("Hugepagesize", "hugePageSize"),
  ]

  private static var memory: [Member] {
    let sizes = HostMachine.memory
    let total = sizes["MemTotal"] ?? 0
    let used = max(total - (sizes["MemAvailable"] ?? 0), 0)
    var members = memoryNames.map { (name, key) -> Member in (key, .uint(UInt64(sizes[name] ?? 0))) }
    members.append(("used", .uint(UInt64(used))))
    members.append(("usedPercent", .double(total > 0 ? used / total * 100 : 0)))
    return members
  }

  // MARK: processors

  private static var processors: [Dynamic] {
    HostMachine.processors.compactMap { facts in
      guard let number = facts["processor"].flatMap({ Int64($0) }) else { return nil }
      func text(_ name: String) -> Dynamic { .string(facts[name] ?? "") }
      let cache = facts["cache size"]?.split(separator: " ").first.flatMap { Int64($0) } ?? 0
      let flags = (facts["flags"] ?? "").split(separator: " ").map { Dynamic.string(String($0)) }
      let stepping = facts["stepping"].flatMap { Int64($0) } ?? 0
      let frequency = facts["cpu MHz"].flatMap { Double($0) } ?? 0
      let members: [Member] = [
        ("cpu", .int(number)), ("vendorId", text("vendor_id")), ("family", text("cpu family")),
        ("model", text("model")), ("stepping", .int(stepping)), ("physicalId", text("physical id")),
        ("coreId", text("core id")), ("cores", .int(1)), ("modelName", text("model name")),
        ("mhz", .double(frequency)), ("cacheSize", .int(cache)), ("flags", .array(flags)),
        ("microcode", text("microcode")),
      ]
      return .object(DynamicObject(members))
    }
  }

  // MARK: system and disk

  private static var host: [Member] {
    let distribution = HostMachine.distribution
    let id = HostMachine.installationID
    return [
      ("hostname", .string(NodeIdentity.hostName)),
      ("uptime", .int(HostMachine.uptimeSeconds)), ("bootTime", .int(HostMachine.bootSeconds)),
      ("procs", .int(Int64(ProcessEntry.allIDs?.count ?? 0))), ("os", .string(SystemInterface.operatingSystem)),
      ("platform", .string(distribution["ID"] ?? "")),
      ("platformFamily", .string(distribution["ID_LIKE"] ?? distribution["ID"] ?? "")),
      ("platformVersion", .string(distribution["VERSION_ID"] ?? "")),
      ("kernelVersion", .string(HostMachine.kernel.release)), ("kernelArch", .string(HostMachine.kernel.architecture)),
      ("virtualizationSystem", .string("")), ("virtualizationRole", .string("")),
      ("hostId", .string(id.count == 32 ? Identifier.text(digits: id) : id)),
    ]
  }

  private var disk: [Member] {
    let path = dataDirectory.isEmpty ? "/" : dataDirectory
    let disk = FileSystem.usage(at: path) ?? .unknown
    return [
      ("path", .string(dataDirectory)), ("fstype", .string(FileSystem.type(at: path))),
      ("total", .uint(disk.size)), ("free", .uint(disk.available)), ("used", .uint(disk.used)),
      ("usedPercent", .double(disk.usedPercent)),
      ("inodesTotal", .uint(disk.inodes)), ("inodesUsed", .uint(disk.inodes &- disk.freeInodes)),
      ("inodesFree", .uint(disk.freeInodes)), ("inodesUsedPercent", .double(disk.usedInodesPercent)),
    ]
  }
}
