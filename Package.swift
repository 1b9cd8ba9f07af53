// swift-tools-version: 6.2
import PackageDescription

// One target per room; dependencies point downwards only. See docs/architecture.md.

let strict: [SwiftSetting] = [.swiftLanguageMode(.v6)]

/// The executable carries the Swift runtime and Foundation inside, so that it runs on a machine without a toolchain.
/// (`--static-swift-stdlib` would do the same for every product, but the test runner needs the dynamic Testing library.)
let staticRuntime: [LinkerSetting] = [
  .unsafeFlags(
    ["-static-stdlib", "-use-ld=lld", "-Xlinker", "--start-group"]
      + [
        "Foundation", "FoundationEssentials", "FoundationInternationalization", "FoundationNetworking",
        "_FoundationCollections", "_FoundationCShims", "_FoundationICU", "CoreFoundation", "_CFURLSessionInterface",
        "_CFXMLInterface", "swiftSynchronization", "swiftObservation", "swiftDistributed",
      ].map { "-l\($0)" }
      + ["-Xlinker", "--end-group"])
]

func nio(_ names: String...) -> [Target.Dependency] {
  names.map { .product(name: $0, package: "swift-nio") }
}

let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let metrics = Target.Dependency.product(name: "CoreMetrics", package: "swift-metrics")
let httpClient = Target.Dependency.product(name: "AsyncHTTPClient", package: "async-http-client")
let crypto = Target.Dependency.product(name: "Crypto", package: "swift-crypto")
let asn1 = Target.Dependency.product(name: "SwiftASN1", package: "swift-asn1")
let ssl = Target.Dependency.product(name: "NIOSSL", package: "swift-nio-ssl")

/// `Basics` stands below all rooms.
func room(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .target(name: name, dependencies: ["Basics"] + dependencies, swiftSettings: strict)
}

func tests(_ room: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .testTarget(
    name: "\(room)Tests", dependencies: ["Basics", .init(stringLiteral: room)] + dependencies,
    swiftSettings: strict)
}

/// What tests of several rooms share.
func support(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
  .target(name: name, dependencies: ["Basics"] + dependencies, path: "Tests/\(name)", swiftSettings: strict)
}

let package = Package(
  name: "proconsul",
  products: [
    .executable(name: "proconsul", targets: ["proconsul"]),
    .library(name: "ConsulClient", targets: ["ConsulClient"]),
    .library(name: "ConsulLifecycle", targets: ["ConsulLifecycle"]),
    .library(name: "ConsulConfiguration", targets: ["ConsulConfiguration"]),
    .library(name: "ConsulGRPC", targets: ["ConsulGRPC"]),
  ],
  traits: [
    .default(enabledTraits: ["TLS"]),
    .trait(name: "TLS", description: "HTTPS to the agent, and mutual TLS in the mesh. Compiles BoringSSL."),
    .trait(name: "GRPC", description: "The name resolver for grpc-swift-2."),
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-asn1", from: "1.7.4"),
    .package(url: "https://github.com/apple/swift-async-algorithms", from: "1.1.4"),
    .package(url: "https://github.com/apple/swift-certificates", from: "1.21.1"),
    .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
    .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0", traits: []),
    .package(url: "https://github.com/apple/swift-crypto", from: "4.5.2"),
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-extras", from: "1.35.2"),
    .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
    .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
    .package(url: "https://github.com/grpc/grpc-swift-2", from: "2.4.3"),
    .package(url: "https://github.com/grpc/grpc-swift-nio-transport", from: "2.9.2"),
    .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
    .package(url: "https://github.com/apple/swift-system", from: "1.8.1"),
  ],
  targets: [
    .target(name: "Basics", swiftSettings: strict),
    room("Model"),
    room("HCL", ["Model"]),
    room("Telemetry", ["Model", logging, metrics]),
    room(
      "Certificates",
      [
        crypto,
        .product(name: "CryptoExtras", package: "swift-crypto"),
        asn1,
        .product(name: "X509", package: "swift-certificates"),
      ]),
    room("TransportSecurity", ["Model", ssl, asn1] + nio("NIOCore", "NIOTLS")),
    room("Descriptors", [logging] + nio("NIOCore")),
    room("AgentConfiguration", ["Model", "HCL", "Mesh"]),
    .systemLibrary(name: "ProconsulZlib", path: "Sources/Zlib", providers: [.apt(["zlib1g-dev"])]),
    room("Wire", ["Model", "ProconsulZlib", crypto] + nio("NIOCore")),
    room("Consensus", ["Telemetry", logging]),
    room("Gossip", ["Model", "Descriptors", "Telemetry", logging, crypto] + nio("NIOCore", "NIOPosix")),
    room("Mesh", ["Model"]),
    room("State", ["Model", "Mesh"]),
    room("AccessControl", ["Model", "HCL"]),
    room(
      "Authentication",
      [
        "Model", "AccessControl", crypto,
        .product(name: "CryptoExtras", package: "swift-crypto"),
        .product(name: "X509", package: "swift-certificates"),
      ]),
    room(
      "GRPC",
      [
        "Telemetry",
        .product(name: "NIOHTTP2", package: "swift-nio-http2"),
        .product(name: "NIOHPACK", package: "swift-nio-http2"),
      ] + nio("NIOCore")),
    room(
      "Requests",
      [
        "Model", "Mesh", "State", "Consensus", "AccessControl", "Authentication", "Telemetry", "TransportSecurity",
        "Certificates", logging,
      ] + nio("NIOCore", "NIOPosix")),
    room("ProxyConfiguration", ["Model", "Mesh", "State", "Requests"]),
    room(
      "Proxy",
      [
        "Model", "Mesh", "ProxyConfiguration", "Authentication", "TransportSecurity", "Descriptors", "Telemetry",
        "Requests", logging, crypto, ssl,
        .product(name: "NIOHTTP2", package: "swift-nio-http2"),
        .product(name: "NIOHPACK", package: "swift-nio-http2"),
      ] + nio("NIOCore", "NIOPosix", "NIOHTTP1", "NIOTLS")),
    .target(
      name: "ProconsulEnvoyDescriptors", path: "Sources/EnvoyDescriptors", exclude: ["README.md", "sets", "sets.inc"]),
    room("EnvoyMessages", ["Model", "ProconsulEnvoyDescriptors"]),
    room("Envoy", ["Model", "Mesh", "ProxyConfiguration", "EnvoyMessages", crypto]),
    room(
      "ControlPlane",
      [
        "Model", "Mesh", "State", "AccessControl", "Telemetry", "GRPC", "Requests", "ProxyConfiguration",
        "EnvoyMessages", "Envoy", logging,
      ] + nio("NIOCore", "NIOPosix")),
    room(
      "Server",
      [
        "Model", "Mesh", "Wire", "State", "Consensus", "AccessControl", "Authentication", "Telemetry",
        "TransportSecurity", "Certificates", "Requests", logging, crypto,
        .product(name: "HeapModule", package: "swift-collections"),
      ] + nio("NIOCore")),
    room(
      "RPC",
      [
        "Model", "Wire", "State", "Consensus", "AccessControl", "TransportSecurity", "Descriptors", "Certificates",
        "GRPC", "Requests", "Server", "Telemetry", logging, ssl, .product(name: "NIOHPACK", package: "swift-nio-http2"),
      ] + nio("NIOCore", "NIOPosix", "NIOTLS", "NIOConcurrencyHelpers")),
    room(
      "Checks",
      [
        "Model", "TransportSecurity", "Descriptors", logging,
        .product(name: "SystemPackage", package: "swift-system"),
        .product(name: "Subprocess", package: "swift-subprocess"),
        ssl,
        .product(name: "NIOHTTP2", package: "swift-nio-http2"),
        .product(name: "NIOHPACK", package: "swift-nio-http2"),
        .product(name: "NIOHTTPCompression", package: "swift-nio-extras"),
      ] + nio("NIOCore", "NIOPosix", "NIOHTTP1", "NIOTLS")),
    room(
      "LocalAgent",
      ["Model", "Wire", "State", "Requests", "Checks", "AccessControl", "Telemetry", logging, crypto] + nio("NIOCore")),
    room(
      "HTTPEngine",
      ["Descriptors", "TransportSecurity", "ProconsulZlib", ssl] + nio("NIOCore", "NIOPosix", "NIOTLS")),
    room(
      "HTTPAPI",
      [
        "Model", "Mesh", "State", "Requests", "LocalAgent", "AccessControl", "Authentication", "Telemetry",
        "HTTPEngine", logging, crypto,
      ] + nio("NIOCore", "NIOPosix")),
    .target(name: "ProconsulCommit", path: "Sources/Commit"),
    .target(name: "ProconsulWebUI", path: "Sources/WebUI/embedded", cSettings: [.headerSearchPath(".")]),
    room(
      "DNSServer",
      ["Model", "State", "Wire", "Requests", "AccessControl", "Descriptors", "Telemetry", logging]
        + nio("NIOCore", "NIOPosix")),
    room(
      "ConsulClient",
      [
        "Model", .target(name: "TransportSecurity", condition: .when(traits: ["TLS"])),
        .product(name: "NIOSSL", package: "swift-nio-ssl", condition: .when(traits: ["TLS"])),
        .product(name: "SwiftASN1", package: "swift-asn1", condition: .when(traits: ["TLS"])),
        .product(name: "X509", package: "swift-certificates", condition: .when(traits: ["TLS"])),
      ] + nio("NIOCore", "NIOHTTP1", "NIOPosix", "NIOTLS")),
    room(
      "ConsulLifecycle",
      ["ConsulClient", "Model", logging, .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")]),
    room(
      "ConsulConfiguration",
      [
        "ConsulClient", "Model", .product(name: "Configuration", package: "swift-configuration"),
        .product(name: "AsyncAlgorithms", package: "swift-async-algorithms"),
      ]),
    room(
      "ConsulGRPC",
      [
        "ConsulClient", .product(name: "GRPCCore", package: "grpc-swift-2", condition: .when(traits: ["GRPC"])),
        .product(
          name: "GRPCNIOTransportHTTP2Posix", package: "grpc-swift-nio-transport", condition: .when(traits: ["GRPC"])),
      ]),
    room(
      "Agent",
      [
        "Model", "AgentConfiguration", "Gossip", "GRPC", "Requests", "Server", "RPC", "State", "Consensus",
        "LocalAgent", "Checks",
        "ControlPlane", "HTTPAPI", "HTTPEngine", "Descriptors", "DNSServer", "AccessControl", "Authentication",
        "Telemetry",
        "TransportSecurity", "Wire", "ConsulClient", "ProconsulWebUI", "ProconsulCommit", "Certificates",
        "ProxyConfiguration", .product(name: "NIOHPACK", package: "swift-nio-http2"),
        logging,
        metrics, httpClient, crypto,
        .product(name: "Subprocess", package: "swift-subprocess"),
        .product(name: "SystemPackage", package: "swift-system"),
        .product(name: "UnixSignals", package: "swift-service-lifecycle"),
        ssl,
      ] + nio("NIOCore", "NIOPosix", "NIOConcurrencyHelpers")),
    room(
      "CommandLineInterface",
      [
        "Model", "Mesh", "HCL", "Wire", "AccessControl", "Authentication", "AgentConfiguration", "Agent",
        "Certificates", "ConsulClient", "Proxy", "ProxyConfiguration", "Requests", "Telemetry", logging, crypto,
        .product(name: "Subprocess", package: "swift-subprocess"),
        .product(name: "SystemPackage", package: "swift-system"),
      ]),
    .executableTarget(
      name: "proconsul", dependencies: ["CommandLineInterface"], swiftSettings: strict, linkerSettings: staticRuntime),
    .executableTarget(
      name: "fuzz",
      dependencies: [
        "Basics", "Model", "HCL", "AgentConfiguration", "Wire", "State", "Consensus", "Gossip", "Authentication",
        "GRPC",
        "Requests", "Server", "RPC", "HTTPAPI", "HTTPEngine", "EnvoyMessages", "Proxy", "ProxyConfiguration", logging,
        "ProconsulLibFuzzer",
      ]
        + nio("NIOCore", "NIOEmbedded"),
      path: "Tests/Fuzz", exclude: ["Corpus", "LibFuzzer", "corpus.py"], swiftSettings: strict),
    .systemLibrary(name: "ProconsulLibFuzzer", path: "Tests/Fuzz/LibFuzzer"),
    // Recordings of Consul, log lines to look at.
    support("TestSupport", ["Model", "Wire", logging] + nio("NIOCore")),
    .testTarget(name: "BasicsTests", dependencies: ["Basics"], swiftSettings: strict),
    tests("Model"),
    tests("Mesh", ["Model"]),
    tests("Telemetry", ["Model"]),
    tests("HCL", ["Model"]),
    tests("Certificates", [crypto, asn1]),
    tests("TransportSecurity", ["Certificates", ssl] + nio("NIOCore", "NIOEmbedded", "NIOTLS")),
    tests("Descriptors", [logging] + nio("NIOCore", "NIOEmbedded")),
    tests("AgentConfiguration", ["Model", "HCL"]),
    tests("Wire", ["TestSupport", "Model"] + nio("NIOCore")),
    // A virtual network, disks that fail, the checker of consensus.
    support("Simulation", ["Consensus", logging]),
    tests("Consensus", ["Simulation"]),
    support(
      "SimulatedDatacenter",
      ["Simulation", "Model", "State", "Consensus", "Gossip", "Requests", "Server", "RPC", logging]
        + nio("NIOCore", "NIOEmbedded")),
    .executableTarget(
      name: "simulate", dependencies: ["SimulatedDatacenter", "Simulation"], path: "Tests/Simulate",
      swiftSettings: strict),
    .testTarget(
      name: "ClusterTests",
      dependencies: [
        "Basics", "SimulatedDatacenter", "Simulation", "Model", "State", "Consensus", "Requests", "Server", "RPC",
      ],
      swiftSettings: strict),
    tests("Gossip", ["TestSupport", "Model"]),
    tests("State", ["TestSupport", "Model", "Mesh"]),
    tests("AccessControl", ["Model"]),
    tests("GRPC", nio("NIOCore", "NIOPosix")),
    tests(
      "Authentication",
      [
        "Model", "AccessControl", crypto, .product(name: "CryptoExtras", package: "swift-crypto"),
        .product(name: "X509", package: "swift-certificates"),
      ]),
    tests(
      "Requests",
      ["TestSupport", "Model", "Mesh", "State", "AccessControl", "Authentication", "Certificates"]
        + nio("NIOCore", "NIOEmbedded")),
    tests("ProxyConfiguration", ["TestSupport", "Model", "Mesh", "State", "Requests"]),
    tests("Proxy", ["Model", "ProxyConfiguration"] + nio("NIOCore")),
    tests("EnvoyMessages", ["Model"]),
    tests("Envoy", ["TestSupport", "Model", "Mesh", "State", "Requests", "ProxyConfiguration", "EnvoyMessages"]),
    tests(
      "ControlPlane",
      ["TestSupport", "Model", "State", "Requests", "ProxyConfiguration", "EnvoyMessages", "Envoy", "GRPC"]
        + nio("NIOCore", "NIOEmbedded", "NIOPosix")),
    // A server with its port, as an agent runs it; certificates and tokens for it.
    support(
      "ServerTestSupport",
      [
        "TestSupport", "Model", "State", "Consensus", "AccessControl", "TransportSecurity", "Certificates", "GRPC",
        "Requests", "Server", "RPC", logging, ssl,
      ] + nio("NIOCore", "NIOPosix")),
    tests(
      "Server",
      [
        "ServerTestSupport", "TestSupport", "Requests", "RPC", "Model", "State", "Consensus", "AccessControl",
        "Authentication", "Wire", "TransportSecurity", "Certificates", logging, crypto,
      ] + nio("NIOCore", "NIOPosix", "NIOEmbedded")),
    tests(
      "RPC",
      [
        "ServerTestSupport", "TestSupport", "Requests", "Server", "Model", "State", "Consensus", "AccessControl",
        "Wire", "TransportSecurity", "GRPC", ssl,
      ] + nio("NIOCore", "NIOPosix")),
    tests("Checks", ["Model", crypto] + nio("NIOEmbedded")),
    tests("LocalAgent", ["TestSupport", "Model", "Requests", "Server", "RPC", "Checks"]),
    tests("HTTPEngine", nio("NIOCore", "NIOEmbedded", "NIOPosix", "NIOTLS")),
    tests(
      "HTTPAPI",
      ["Model", "State", "Requests", "Server", "RPC", "LocalAgent", "Checks", "AccessControl", "HTTPEngine"]
        + nio("NIOCore", "NIOEmbedded", "NIOPosix")),
    tests("DNSServer", ["Model", "Wire", "Requests", "Server"]),
    tests(
      "ConsulClient",
      ["ConsulConfiguration", "ConsulLifecycle", "Model", "Certificates", ssl] + nio("NIOCore", "NIOPosix", "NIOHTTP1")),
    tests(
      "Agent",
      [
        "Model", "AgentConfiguration", "Certificates", "ConsulClient", "Requests", "Server", "RPC", "LocalAgent",
        "HTTPAPI", "DNSServer", "Telemetry", "TransportSecurity", crypto, ssl,
      ] + nio("NIOCore", "NIOPosix", "NIOTLS")),
    tests("CommandLineInterface", ["Model", "Wire", "Certificates", "ConsulClient", "Agent"]),
  ])

// MARK: Variants

/// Builds for tests, which `.ci/swift` asks for. Their targets have other names, so that they lie in one folder with the binary
/// that ships and share its compiled dependencies. See docs/decisions/0007-builds.md.
enum Variant: String {
  /// For `@testable` imports, with warnings as errors.
  case test
  /// The same under AddressSanitizer, with the counters that guide libFuzzer.
  case sanitized
}

let variant = Context.environment["PROCONSUL_VARIANT"].flatMap(Variant.init)
let swiftTargets = package.targets.filter { $0.swiftSettings != nil }

/// What runs once or rarely, and leaves the heavy work to other modules.
let cold: Set = ["CommandLineInterface", "Agent", "AgentConfiguration", "Certificates"]

/// What simulations spend their time in. For everything else, optimising takes longer than running the tests.
let simulated: Set = [
  "Basics", "Model", "State", "Consensus", "Gossip", "Requests", "Server", "Simulation", "SimulatedDatacenter",
  "ConsensusTests", "GossipTests",
]

/// The tests of the code that handles raw memory.
let sanitizedTests: Set = ["BasicsTests", "ModelTests", "WireTests", "StateTests", "HTTPEngineTests"]

/// A library's next release may deprecate something. That is for CI to notice, and must not break anybody's clone.
let warningsAsErrors: [SwiftSetting] = [
  .treatAllWarnings(as: .error),
  .treatWarning("DeprecatedDeclaration", as: Context.environment["CI"] == nil ? .warning : .error),
]

func flags(of name: String) -> [String] {
  // Without the second flag, each unoptimised module would be parsed and type-checked twice.
  let unoptimised = ["-Onone", "-no-emit-module-separately-wmo"]
  return switch variant {
  case nil where cold.contains(name): unoptimised + ["-assert-config", "Release"]
  case nil: []
  case .test where simulated.contains(name): ["-enable-testing"]
  case .test: unoptimised + ["-enable-testing"]
  case .sanitized where sanitizedTests.contains(name): unoptimised + ["-enable-testing", "-DSANITIZED"]
  case .sanitized: unoptimised + ["-enable-testing", "-sanitize=address,fuzzer"]
  }
}

for target in swiftTargets {
  let flags = flags(of: target.name)
  if !flags.isEmpty { target.swiftSettings?.append(.unsafeFlags(flags, .when(configuration: .release))) }
  if variant != nil { target.swiftSettings? += warningsAsErrors }
  if variant == .sanitized, target.type != .regular {
    target.linkerSettings = [.unsafeFlags(["-use-ld=lld", "-sanitize=address"])]
  }
  if target.name == "fuzz" { target.linkerSettings = [.unsafeFlags(["-use-ld=lld", "-sanitize=address,fuzzer"])] }
}
if variant == .sanitized { package.targets.removeAll { $0.isTest && !sanitizedTests.contains($0.name) } }
if variant != .sanitized { package.targets.removeAll { $0.name == "fuzz" } }
if let variant {
  package.name += "-\(variant)"
  package.products = []
}

// MARK: Names

// The names of targets must be unique among all packages of a build, so a room called `Server` would keep every program with a
// target of that name from using the library. Rooms that only the agent needs are built as `ProconsulServer` and so on, and are
// imported by their short names.
let library: Set = [
  "Basics", "Model", "TransportSecurity", "ConsulClient", "ConsulLifecycle", "ConsulConfiguration", "ConsulGRPC",
]
let renamed = swiftTargets.filter { variant != nil || !library.contains($0.name) }
let modules = renamed.filter { $0.type == .regular }.map(\.name)
let prefix = variant.map { $0 == .test ? "Testable" : "Sanitized" } ?? "Proconsul"
for target in renamed {
  target.swiftSettings?.append(.unsafeFlags(modules.flatMap { ["-module-alias", "\($0)=\(prefix)\($0)"] }))
  target.dependencies = target.dependencies.map {
    switch $0 {
    case .byNameItem(let name, let condition) where modules.contains(name),
      .targetItem(let name, let condition) where modules.contains(name):
      .target(name: prefix + name, condition: condition)
    default: $0
    }
  }
  target.path = target.path ?? "\(target.isTest ? "Tests" : "Sources")/\(target.name)"
  if target.type == .regular || (target.isTest && variant == .sanitized) { target.name = prefix + target.name }
  if target.name == "proconsul" { target.name = package.name }
}
