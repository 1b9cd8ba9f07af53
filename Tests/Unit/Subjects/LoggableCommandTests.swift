import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulKernel
@testable import ProconsulStore

/// The wall before the log.
@Suite struct LoggableCommandTests {
  private static func registration(levels: Int) -> Command {
    var value = Dynamic.null
    for _ in 0..<levels { value = .array([value]) }
    var request = RegisterRequest()
    request.node = "n"
    request.service = service("web")
    request.service?.proxy.value.config["a"] = value
    return .register(request)
  }

  @Test func aCommandIsLoggedAsItIsEncoded() throws {
    // The registration, its service, the proxy and the configuration lie around the lists.
    let command = Self.registration(levels: Nesting.logged - 4)
    #expect(try LoggableCommand(command, format: .newest).bytes == command.encode())
    #expect(try Command(decoding: command.encode()) == command)
  }

  @Test func whatLiesTooDeepIsNotLogged() {
    let limit = MessagePackError.tooDeep(limit: Nesting.logged)
    for levels in [Nesting.logged - 3, Nesting.applied, 600] {
      #expect(throws: CommandError.malformedCommand(type: 0, limit)) {
        try LoggableCommand(Self.registration(levels: levels))
      }
    }
  }

  @Test func everyValueOfAKeyIsReadable() throws {
    for size in [0, 31, 32, 255, 256, 65_535, 65_536] {
      var entry = KVEntry()
      entry.key = String(repeating: "k", count: size)
      entry.value = Bytes([UInt8](repeating: 0xFF, count: size))
      entry.flags = .max
      entry.modifyIndex = .max
      entry.session = "\u{0}\u{FFFD}"
      let command = Command.kvs(KVSRequest(op: .cas, entry: entry))
      #expect(try Command(decoding: LoggableCommand(command).bytes) == command)
    }
  }

  @Test func registrationsWithTooManyPartsAreNotLogged() {
    var request = RegisterRequest()
    request.node = "n"
    request.service = service("web")
    request.service?.tags = Array(repeating: "t", count: PartLimits.count)
    request.checks = Array(repeating: check("c"), count: PartLimits.count)
    #expect(throws: Never.self) { try LoggableCommand(.register(request)) }
    request.checks.append(check("c"))
    #expect(throws: CommandError.tooManyParts("a registration has too many checks (4097 > 4096)")) {
      try LoggableCommand(.register(request))
    }
    var txn = TxnRequest()
    txn.ops = [TxnOp(), TxnOp()]
    var web = service("web")
    web.tags = Array(repeating: "t", count: PartLimits.count + 1)
    txn.ops[1].service = Boxed(TxnServiceOp(.set, node: "n", web))
    #expect(throws: CommandError.tooManyParts("service \"web\" has too many tags (4097 > 4096)")) {
      try LoggableCommand(.txn(txn))
    }
  }
}
