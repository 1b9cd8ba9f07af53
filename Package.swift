// swift-tools-version: 6.2
import PackageDescription

// docs/architecture.md describes the modules, and docs/internals/builds.md the flags.
//
// The names of targets must be unique among all packages of a build. So that a program with a target called `Server` can use the
// client library, the modules that it does not import begin with `Proconsul`.

// MARK: Compiler flags

/// The kinds of build that `.ci/swift` asks for. Without one, this is the package as its users build it.
enum Variant: String {
  /// Optimised: the binary that ships. CI links the unit tests and the simulations with its modules.
  case release
  /// Not optimised, and with all assertions: for everyday work.
  case quick
  /// Like `quick`, with the modules that handle raw memory under AddressSanitizer.
  case sanitized
  /// All modules under AddressSanitizer, with the counters that guide libFuzzer.
  case fuzzing
}

let variant = Context.environment["PROCONSUL_VARIANT"].flatMap(Variant.init)

/// Modules that run once or rarely, and leave the heavy work to others.
let cold: Set = [
  "ProconsulCLI", "ProconsulAgent", "ProconsulAgentConfiguration", "ProconsulAuthorities", "ProconsulCertificates",
  "ProconsulCloudJoin", "ProconsulEnrollment", "ProconsulKubernetes", "ProconsulOutbound", "ProconsulProcesses",
]

/// Small modules on the path of every request. Other modules inline their functions and specialise their generic code.
let specialised: Set = [
  "Basics", "ProconsulKernel", "ProconsulRPCFraming", "ProconsulStore", "ProconsulSystem", "ProconsulTelemetry",
]

/// Modules on the path of every request whose generic code has too many uses to specialise. Their small functions are inlined.
let inlined: Set = ["Model", "ProconsulAuthorization", "ProconsulCodec", "ProconsulHTTPServer", "ProconsulRoutes"]

/// Modules whose imports have no access level. No function is inlined elsewhere if it uses a type from a `package import`.
let withPlainImports: Set = [
  "ProconsulAuthorization", "ProconsulKernel", "ProconsulRPCFraming", "ProconsulRoutes", "ProconsulStore",
]

/// Modules without unsafe pointers, in which the sanitizer has nothing to find. `.ci/check_imports.py` checks that.
let memorySafe: Set = [
  "Model", "ProconsulAge", "ProconsulControlPlane", "ProconsulGRPC", "ProconsulJWT", "ProconsulMeshRules",
  "ProconsulOutbound",
  "ProconsulProxyConfiguration", "ProconsulProxySpec", "ProconsulXDS", "TransportSecurity",
]

/// The tests of the code that handles raw memory.
let sanitizedTests: Set = [
  "BasicsTests", "ModelTests", "ProconsulCodecTests", "ProconsulDNSTests", "ProconsulHTTPServerTests",
  "ProconsulRPCFramingTests", "ProconsulSnapshotArchiveTests", "ProconsulStoreTests", "ProconsulSubjectsTests",
]

/// Those of them that use fewer seeds under the sanitizer. The others are not compiled again for it.
let shortenedTests: Set = [
  "ProconsulCodecTests", "ProconsulRPCFramingTests", "ProconsulStoreTests", "ProconsulSubjectsTests",
]

/// The test code in which simulations and random tests spend their time. Optimising any other would take longer than running it.
let optimisedTests: Set = [
  "ProconsulAuthorizationTests", "ProconsulGossipTests", "ProconsulRaftTests", "ProconsulStoreTests",
  "ProconsulSubjectTestSupport", "ProconsulTestSupport",
]

func compilerFlags(of name: String) -> [String] {
  // Without the second flag, each unoptimised module would be parsed and type-checked twice.
  let unoptimised = ["-Onone", "-no-emit-module-separately-wmo"]
  let optimisation = cold.contains(name) ? unoptimised + ["-assert-config", "Release"] : []
  let isTest = name.contains("Test")
  // Cross-module optimisation covers `package` declarations only together with `-enable-testing`.
  let release = ["-enable-testing", "-Xfrontend", "-enforce-exclusivity=checked"]
  return switch variant {
  case nil: optimisation
  case .release where isTest && !optimisedTests.contains(name): unoptimised + release
  case .release where specialised.contains(name): release + ["-cross-module-optimization"]
  case .release where inlined.contains(name): release + ["-enable-default-cmo"]
  case .release: optimisation + release
  case .sanitized where shortenedTests.contains(name): ["-DSANITIZED"]
  case .sanitized where !isTest && !memorySafe.contains(name): ["-sanitize=address"]
  case .quick where name == "ProconsulPlantedBugs": ["-DPLANTED_BUGS"]
  case .quick, .sanitized: []
  case .fuzzing: unoptimised + ["-enable-testing", "-sanitize=address,fuzzer"]
  }
}

func settings(of name: String) -> [SwiftSetting] {
  var settings: [SwiftSetting] = [.swiftLanguageMode(.v6)]
  if !withPlainImports.contains(name) { settings.append(.enableUpcomingFeature("InternalImportsByDefault")) }
  // The compiler attributes the fields of some C structures to a private module of NIO, which must not be imported.
  if !["ProconsulSystem", "fleet"].contains(name) { settings.append(.enableUpcomingFeature("MemberImportVisibility")) }
  if name == "proconsul" { settings.append(.define("OWN_RESOLVER", .when(platforms: [.linux]))) }
  let flags = compilerFlags(of: name)
  if !flags.isEmpty { settings.append(.unsafeFlags(flags, .when(configuration: .release))) }
  // The next release of the compiler or of a library may warn. That is for CI to notice, and must not break anybody's clone.
  if variant != nil, Context.environment["CI"] != nil { settings.append(.treatAllWarnings(as: .error)) }
  return settings
}

/// On Linux, the executable carries the Swift runtime and Foundation inside, so that it runs on a machine without a toolchain.
/// (`--static-swift-stdlib` would do the same for every product, but the test runner needs the dynamic Testing library.)
let staticRuntime: [LinkerSetting] = [
  .unsafeFlags(
    ["-static-stdlib", "-use-ld=lld", "-Xlinker", "--start-group"]
      + [
        "Foundation", "FoundationEssentials", "FoundationInternationalization", "FoundationNetworking",
        "_FoundationCollections", "_FoundationCShims", "_FoundationICU", "CoreFoundation", "_CFURLSessionInterface",
        "_CFXMLInterface", "swiftSynchronization", "swiftObservation", "swiftDistributed",
      ].map { "-l\($0)" }
      // The runtime's flags would export every symbol, and so keep the linker from dropping unused code.
      + ["-Xlinker", "--end-group", "-Xlinker", "--no-export-dynamic"],
    .when(platforms: [.linux]))
]

// MARK: Declaring targets

/// The products of other packages that modules import, by package.
let libraries = [
  "grpc-swift-2": ["GRPCCore"],
  "grpc-swift-nio-transport": ["GRPCNIOTransportHTTP2Posix"],
  "swift-asn1": ["SwiftASN1"],
  "swift-async-algorithms": ["AsyncAlgorithms"],
  "swift-certificates": ["X509"],
  "swift-collections": ["HeapModule"],
  "swift-configuration": ["Configuration"],
  "swift-crypto": ["Crypto", "CryptoExtras"],
  "swift-log": ["Logging"],
  "swift-nio": ["NIOConcurrencyHelpers", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix", "NIOTLS"],
  "swift-nio-extras": ["NIOHTTPCompression"],
  "swift-nio-http2": ["NIOHPACK", "NIOHTTP2"],
  "swift-nio-ssl": ["NIOSSL"],
  "swift-service-lifecycle": ["ServiceLifecycle", "UnixSignals"],
  "swift-subprocess": ["Subprocess"],
  "swift-system": ["SystemPackage"],
]

func dependencies(_ imports: [String], trait: String? = nil) -> [Target.Dependency] {
  let condition = trait.flatMap { TargetDependencyCondition.when(traits: [$0]) }
  return imports.map { name in
    guard let package = libraries.first(where: { $0.value.contains(name) })?.key else {
      return .target(name: name, condition: condition)
    }
    return .product(name: name, package: package, condition: condition)
  }
}

func module(_ name: String, at folder: String, _ imports: [String], optional: [Target.Dependency] = []) -> Target {
  .target(name: name, dependencies: dependencies(imports) + optional, path: folder, swiftSettings: settings(of: name))
}

func tests(_ name: String, at folder: String, _ imports: [String]) -> Target {
  .testTarget(
    name: name, dependencies: dependencies(imports + ["ProconsulTestIsolation", "ProconsulTestSeed"]), path: folder,
    swiftSettings: settings(of: name),
    linkerSettings: variant == .sanitized ? [.unsafeFlags(["-use-ld=lld", "-sanitize=address"])] : nil)
}

func program(
  _ name: String, at folder: String, _ imports: [String], exclude: [String] = [], linking: [LinkerSetting] = []
) -> Target {
  .executableTarget(
    name: name, dependencies: dependencies(imports), path: folder, exclude: exclude, swiftSettings: settings(of: name),
    linkerSettings: linking)
}

// MARK: Modules

/// The only module that imports the C library.
let system: [Target] = [
  module("ProconsulSystem", at: "Sources/System", ["NIOCore", "SystemPackage"])
]

// A module map cannot name its library by system, and Apple's linker has no way to ask for an archive by name.
#if os(Linux)
  let yamlFolder = "Sources/Support/LibYAML"
#else
  let yamlFolder = "Sources/Support/LibYAML/Darwin"
#endif

/// What knows nothing of Consul's records.
let support: [Target] = [
  module("Basics", at: "Sources/Support/Basics", ["NIOCore", "ProconsulSystem"]),
  module("ProconsulCodec", at: "Sources/Support/Codec", ["Basics", "ProconsulSystem"]),
  module(
    "ProconsulFiles", at: "Sources/Support/Files", ["Basics", "ProconsulCodec", "ProconsulSystem", "SystemPackage"]),
  module("ProconsulDialing", at: "Sources/Support/Dialing", ["Basics", "NIOCore", "NIOPosix", "ProconsulSystem"]),
  module("ProconsulHCL", at: "Sources/Support/HCL", ["ProconsulCodec"]),
  module(
    "ProconsulTelemetry", at: "Sources/Support/Telemetry",
    [
      "Basics", "Logging", "NIOCore", "ProconsulCodec", "ProconsulDialing", "ProconsulFiles",
      "ProconsulSystem", "SystemPackage",
    ]),
  module(
    "ProconsulCertificates", at: "Sources/Support/Certificates",
    ["Crypto", "CryptoExtras", "ProconsulSystem", "SwiftASN1", "X509"]),
  module(
    "TransportSecurity", at: "Sources/Support/TransportSecurity",
    [
      "Basics", "NIOCore", "NIOEmbedded", "NIOSSL", "NIOTLS", "ProconsulCodec", "ProconsulFiles", "ProconsulSystem",
      "SwiftASN1",
      "SystemPackage", "X509",
    ]),
  module("ProconsulJWT", at: "Sources/Support/JWT", ["Crypto", "CryptoExtras", "ProconsulCodec", "SwiftASN1", "X509"]),
  module(
    "ProconsulFileDescriptors", at: "Sources/Support/FileDescriptors",
    ["Basics", "Logging", "NIOCore", "ProconsulSystem", "SystemPackage"]),
  module(
    "ProconsulHTTPServer", at: "Sources/Support/HTTPServer",
    [
      "Basics", "NIOCore", "NIOHPACK", "NIOHTTP2", "NIOPosix", "NIOSSL", "NIOTLS", "ProconsulDialing",
      "ProconsulFileDescriptors", "ProconsulSystem", "ProconsulZlib", "SystemPackage", "TransportSecurity",
    ]),
  module(
    "ProconsulGRPC", at: "Sources/Support/GRPC", ["Basics", "NIOCore", "NIOHPACK", "NIOHTTP2", "ProconsulTelemetry"]),
  module("ProconsulPlantedBugs", at: "Sources/Support/PlantedBugs", ["ProconsulSystem"]),
  module("ProconsulOutbound", at: "Sources/Support/Outbound", ["Basics", "ProconsulCodec"]),
  module("ProconsulAge", at: "Sources/Support/Age", ["Crypto", "ProconsulCodec"]),
  module("ProconsulTextDiff", at: "Sources/Support/TextDiff", []),
  module("ProconsulXML", at: "Sources/Support/XML", []),
  module(
    "ProconsulAWS", at: "Sources/Support/AWS",
    ["Basics", "Crypto", "ProconsulCodec", "ProconsulOutbound", "ProconsulXML"]),
  module(
    "ProconsulProcesses", at: "Sources/Support/Processes",
    ["Basics", "ProconsulCodec", "ProconsulFileDescriptors", "ProconsulFiles", "ProconsulSystem", "Subprocess"]),
  .systemLibrary(name: "ProconsulLibYAML", path: yamlFolder, providers: [.apt(["libyaml-dev"]), .brew(["libyaml"])]),
  .systemLibrary(name: "ProconsulZlib", path: "Sources/Support/Zlib", providers: [.apt(["zlib1g-dev"])]),
]

/// The executable's own resolver. On macOS, only the system's resolver knows the name servers.
#if os(Linux)
  let nameLookup: [Target] = [
    module(
      "ProconsulNameLookup", at: "Sources/Support/NameLookup",
      ["Basics", "NIOCore", "ProconsulCAres", "ProconsulDialing", "ProconsulFiles", "ProconsulSystem", "SystemPackage"]),
    .systemLibrary(name: "ProconsulCAres", path: "Sources/Support/CAres", providers: [.apt(["libc-ares-dev"])]),
  ]
  let nameLookupTests = [
    tests(
      "ProconsulNameLookupTests", at: "Tests/Unit/Support/NameLookup",
      ["Basics", "NIOCore", "NIOPosix", "ProconsulDialing", "ProconsulNameLookup"])
  ]
#else
  let nameLookup: [Target] = []
  let nameLookupTests: [Target] = []
#endif

/// The records of the API, shared by the agent and the client library.
let records: [Target] = [
  module("Model", at: "Sources/Records", ["Basics", "ProconsulCodec"])
]

/// Consensus, gossip, and what subjects are made of.
let core: [Target] = [
  module(
    "ProconsulRaft", at: "Sources/Core/Raft",
    ["Basics", "Logging", "ProconsulPlantedBugs", "ProconsulSystem", "ProconsulTelemetry", "SystemPackage"]),
  module(
    "ProconsulGossip", at: "Sources/Core/Gossip",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulDialing", "ProconsulFileDescriptors",
      "ProconsulFiles", "ProconsulSystem", "ProconsulTelemetry",
    ]),
  module("ProconsulRPCFraming", at: "Sources/Core/RPCFraming", ["Model", "NIOCore"]),
  module(
    "ProconsulSnapshotArchive", at: "Sources/Core/SnapshotArchive",
    [
      "Basics", "Crypto", "Model", "ProconsulAge", "ProconsulFiles", "ProconsulSystem", "ProconsulZlib",
      "SystemPackage",
    ]),
  module(
    "ProconsulAuthorization", at: "Sources/Core/Authorization", ["Basics", "Model", "ProconsulHCL", "ProconsulSystem"]),
  module("ProconsulStore", at: "Sources/Core/Store", ["Basics", "Model", "ProconsulCodec", "ProconsulSystem"]),
  module(
    "ProconsulKernel", at: "Sources/Core/Kernel",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulAuthorization", "ProconsulRaft", "ProconsulStore",
      "ProconsulSystem", "ProconsulTelemetry", "SystemPackage",
    ]),
  module(
    "ProconsulRoutes", at: "Sources/Core/Routes",
    [
      "Basics", "Logging", "Model", "NIOCore", "ProconsulAuthorization", "ProconsulHTTPServer", "ProconsulKernel",
      "ProconsulStore", "ProconsulSystem", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulSubjectAPI", at: "Sources/Core/SubjectAPI",
    [
      "Logging", "Model", "NIOCore", "ProconsulKernel", "ProconsulRaft", "ProconsulRoutes", "ProconsulStore",
      "ProconsulTelemetry",
    ]),
  module("ProconsulMeshRules", at: "Sources/Core/MeshRules", ["Basics", "Model"]),
]

/// What a datacenter stores and answers, one folder for each subject.
let subjects: [Target] = [
  module(
    "ProconsulAuthentication", at: "Sources/Subjects/Authentication",
    [
      "Crypto", "Model", "ProconsulAWS", "ProconsulAuthorization", "ProconsulJWT", "ProconsulOutbound",
      "ProconsulTelemetry", "SwiftASN1",
    ]),
  module(
    "ProconsulACL", at: "Sources/Subjects/ACL",
    [
      "Basics", "Logging", "Model", "NIOCore", "ProconsulAuthentication", "ProconsulAuthorization", "ProconsulFiles",
      "ProconsulHCL", "ProconsulHTTPServer", "ProconsulKernel", "ProconsulOutbound", "ProconsulPlantedBugs",
      "ProconsulRoutes", "ProconsulStore", "ProconsulSubjectAPI", "ProconsulSystem", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulCA", at: "Sources/Subjects/CA",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulACL", "ProconsulAuthentication",
      "ProconsulAuthorization", "ProconsulCertificates", "ProconsulHTTPServer", "ProconsulKernel", "ProconsulMeshRules",
      "ProconsulOutbound", "ProconsulRoutes", "ProconsulStore", "ProconsulSubjectAPI", "ProconsulSystem",
      "ProconsulTelemetry", "TransportSecurity",
    ]),
  module(
    "ProconsulBaseSubjects", at: "Sources/Subjects/Base",
    [
      "Basics", "HeapModule", "Logging", "Model", "NIOCore", "ProconsulACL", "ProconsulAuthorization", "ProconsulCA",
      "ProconsulCertificates", "ProconsulHTTPServer", "ProconsulKernel", "ProconsulMeshRules", "ProconsulPlantedBugs",
      "ProconsulRoutes", "ProconsulStore", "ProconsulSubjectAPI", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulComparison", at: "Sources/Subjects/Comparison",
    [
      "Model", "ProconsulAuthorization", "ProconsulHTTPServer", "ProconsulKernel", "ProconsulRoutes", "ProconsulStore",
      "ProconsulSubjectAPI",
    ]),
  module(
    "ProconsulEnrollment", at: "Sources/Subjects/Enrollment",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "ProconsulACL", "ProconsulAuthorization",
      "ProconsulBaseSubjects", "ProconsulCA", "ProconsulCertificates", "ProconsulHTTPServer", "ProconsulJWT",
      "ProconsulKernel",
      "ProconsulRoutes", "ProconsulStore", "ProconsulSubjectAPI", "ProconsulSystem", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulFederation", at: "Sources/Subjects/Federation",
    [
      "Basics", "Logging", "Model", "NIOCore", "ProconsulAuthorization", "ProconsulBaseSubjects", "ProconsulCA",
      "ProconsulKernel", "ProconsulStore", "ProconsulSubjectAPI", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulOperator", at: "Sources/Subjects/Operator",
    [
      "Model", "ProconsulAuthorization", "ProconsulBaseSubjects", "ProconsulKernel", "ProconsulRaft", "ProconsulStore",
      "ProconsulSubjectAPI", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulPeering", at: "Sources/Subjects/Peering",
    [
      "Basics", "Logging", "Model", "NIOCore", "ProconsulAuthorization", "ProconsulBaseSubjects", "ProconsulCA",
      "ProconsulCertificates", "ProconsulGRPC", "ProconsulHTTPServer", "ProconsulKernel", "ProconsulMeshRules",
      "ProconsulRoutes", "ProconsulStore", "ProconsulSubjectAPI", "ProconsulTelemetry",
    ]),
  // The list of all subjects, and those that no other module names.
  module(
    "ProconsulSubjects", at: "Sources/Subjects",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulACL", "ProconsulAuthorization",
      "ProconsulBaseSubjects", "ProconsulCA", "ProconsulComparison", "ProconsulEnrollment", "ProconsulFederation",
      "ProconsulHTTPServer", "ProconsulKernel", "ProconsulMeshRules", "ProconsulOperator", "ProconsulPeering",
      "ProconsulPlantedBugs", "ProconsulRaft", "ProconsulRoutes", "ProconsulStore", "ProconsulSubjectAPI",
      "ProconsulSystem", "ProconsulTelemetry",
    ]),
]

/// A server, and the calls between agents.
let server: [Target] = [
  module(
    "ProconsulServer", at: "Sources/Server/Node",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulACL", "ProconsulAuthorization",
      "ProconsulBaseSubjects", "ProconsulCA", "ProconsulCertificates", "ProconsulComparison", "ProconsulEnrollment",
      "ProconsulFederation", "ProconsulKernel", "ProconsulMeshRules", "ProconsulOperator", "ProconsulOutbound",
      "ProconsulPeering", "ProconsulRaft", "ProconsulSnapshotArchive", "ProconsulStore", "ProconsulSubjectAPI",
      "ProconsulSubjects", "ProconsulSystem", "ProconsulTelemetry", "TransportSecurity",
    ]),
  module(
    "ProconsulRPC", at: "Sources/Server/RPC",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "NIOHPACK", "NIOPosix", "NIOSSL", "NIOTLS", "ProconsulACL",
      "ProconsulAuthorization", "ProconsulBaseSubjects", "ProconsulCA", "ProconsulCertificates", "ProconsulDialing",
      "ProconsulEnrollment", "ProconsulFederation", "ProconsulFileDescriptors", "ProconsulGRPC", "ProconsulKernel",
      "ProconsulMeshRules", "ProconsulOperator", "ProconsulPeering", "ProconsulPlantedBugs", "ProconsulRPCFraming",
      "ProconsulRaft", "ProconsulServer", "ProconsulSnapshotArchive", "ProconsulStore", "ProconsulSubjectAPI",
      "ProconsulSubjects", "ProconsulSystem", "ProconsulTelemetry", "SystemPackage", "TransportSecurity",
    ]),
]

/// The service mesh: its rules, the control plane for Envoy, and the built-in proxy.
let mesh: [Target] = [
  module("ProconsulProxySpec", at: "Sources/Mesh/ProxySpec", ["Basics", "Model", "ProconsulMeshRules"]),
  module(
    "ProconsulProxyConfiguration", at: "Sources/Mesh/ProxyConfiguration",
    [
      "Basics", "Model", "ProconsulBaseSubjects", "ProconsulCA", "ProconsulFederation", "ProconsulKernel",
      "ProconsulMeshRules", "ProconsulPeering", "ProconsulProxySpec",
    ]),
  module(
    "ProconsulAuthorities", at: "Sources/Mesh/Authorities",
    [
      "Basics", "Crypto", "Logging", "Model", "ProconsulAWS", "ProconsulCA", "ProconsulCertificates", "ProconsulFiles",
      "ProconsulKernel", "ProconsulMeshRules", "ProconsulOutbound", "ProconsulSystem",
    ]),
  module("ProconsulEnvoyMessages", at: "Sources/Mesh/EnvoyMessages", ["Model", "ProconsulEnvoyDescriptors"]),
  module(
    "ProconsulXDS", at: "Sources/Mesh/XDS",
    ["Basics", "Crypto", "Model", "ProconsulEnvoyMessages", "ProconsulMeshRules", "ProconsulProxySpec"]),
  module(
    "ProconsulControlPlane", at: "Sources/Mesh/ControlPlane",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOHPACK", "NIOPosix", "ProconsulAuthorization",
      "ProconsulBaseSubjects", "ProconsulCA", "ProconsulGRPC", "ProconsulKernel", "ProconsulMeshRules",
      "ProconsulProxyConfiguration", "ProconsulProxySpec", "ProconsulTelemetry", "ProconsulXDS",
    ]),
  module(
    "ProconsulDataPlane", at: "Sources/Mesh/DataPlane",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "NIOHPACK", "NIOHTTP1", "NIOHTTP2", "NIOPosix", "NIOSSL",
      "NIOTLS", "ProconsulDialing", "ProconsulFileDescriptors", "ProconsulFiles", "ProconsulHTTPServer", "ProconsulJWT",
      "ProconsulMeshRules", "ProconsulProxySpec", "ProconsulSystem", "ProconsulTelemetry", "SystemPackage",
      "TransportSecurity",
    ]),
  .target(
    name: "ProconsulEnvoyDescriptors", path: "Sources/Mesh/EnvoyDescriptors",
    exclude: ["README.md", "sets", "sets.inc"]),
]

/// What runs on every node.
let agent: [Target] = [
  module(
    "ProconsulCloudJoin", at: "Sources/Agent/CloudJoin",
    ["Basics", "Model", "ProconsulAWS", "ProconsulJWT", "ProconsulLibYAML", "ProconsulOutbound", "ProconsulXML"]),
  module(
    "ProconsulAgentConfiguration", at: "Sources/Agent/Configuration",
    [
      "Basics", "Model", "ProconsulCloudJoin", "ProconsulFiles", "ProconsulHCL", "ProconsulKernel",
      "ProconsulMeshRules", "ProconsulSubjectAPI", "ProconsulSubjects", "ProconsulSystem", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulChecks", at: "Sources/Agent/Checks",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOHPACK", "NIOHTTP1", "NIOHTTP2", "NIOHTTPCompression", "NIOPosix",
      "NIOSSL", "NIOTLS", "ProconsulDialing", "ProconsulFiles", "ProconsulGRPC", "ProconsulProcesses",
      "ProconsulSystem", "Subprocess",
      "SystemPackage", "TransportSecurity",
    ]),
  module(
    "ProconsulLocalAgent", at: "Sources/Agent/Local",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulAuthorization", "ProconsulBaseSubjects",
      "ProconsulChecks", "ProconsulFiles", "ProconsulKernel", "ProconsulSystem", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulDNS", at: "Sources/Agent/DNS",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulBaseSubjects", "ProconsulDialing",
      "ProconsulFileDescriptors", "ProconsulKernel", "ProconsulSystem", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulLastGood", at: "Sources/Agent/LastGood",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "ProconsulACL", "ProconsulBaseSubjects", "ProconsulFiles",
      "ProconsulKernel", "ProconsulSystem", "ProconsulTelemetry",
    ]),
  module(
    "ProconsulHTTPAPI", at: "Sources/Agent/HTTPAPI",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulACL", "ProconsulAuthorization",
      "ProconsulBaseSubjects", "ProconsulCA", "ProconsulFederation", "ProconsulHCL", "ProconsulHTTPServer",
      "ProconsulKernel", "ProconsulLocalAgent", "ProconsulMeshRules", "ProconsulOperator", "ProconsulOutbound",
      "ProconsulPeering", "ProconsulProxySpec", "ProconsulRoutes", "ProconsulSubjects", "ProconsulSystem",
      "ProconsulTelemetry",
    ]),
  module(
    "ProconsulAgent", at: "Sources/Agent/Main",
    [
      "Basics", "ConsulClient", "Crypto", "Logging", "Model", "NIOCore", "NIOHPACK", "NIOHTTP1",
      "NIOPosix", "NIOSSL", "NIOTLS", "ProconsulACL", "ProconsulAge", "ProconsulAgentConfiguration",
      "ProconsulAuthentication", "ProconsulAuthorities", "ProconsulAuthorization", "ProconsulBaseSubjects",
      "ProconsulCA", "ProconsulCertificates", "ProconsulChecks", "ProconsulCloudJoin", "ProconsulCommit",
      "ProconsulControlPlane", "ProconsulDNS", "ProconsulDataPlane", "ProconsulDialing", "ProconsulEnrollment",
      "ProconsulFileDescriptors", "ProconsulFiles", "ProconsulGRPC", "ProconsulGossip", "ProconsulHTTPAPI",
      "ProconsulHTTPServer", "ProconsulKernel", "ProconsulLastGood", "ProconsulLocalAgent", "ProconsulMeshRules",
      "ProconsulOperator", "ProconsulOutbound", "ProconsulPeering", "ProconsulProcesses", "ProconsulProxyConfiguration",
      "ProconsulProxySpec", "ProconsulRPC", "ProconsulRaft", "ProconsulRoutes", "ProconsulServer",
      "ProconsulSnapshotArchive", "ProconsulStore", "ProconsulSubjectAPI", "ProconsulSubjects", "ProconsulSystem",
      "ProconsulTelemetry", "ProconsulWebUI", "Subprocess", "SystemPackage", "TransportSecurity", "UnixSignals",
    ]),
  .target(name: "ProconsulCommit", path: "Sources/Agent/Commit"),
  .target(name: "ProconsulWebUI", path: "Sources/WebUI/embedded", cSettings: [.headerSearchPath(".")]),
]

/// The client library, and its adapters to other libraries.
let client: [Target] = [
  module(
    "ConsulClient", at: "Sources/Client/ConsulClient",
    [
      "Basics", "Model", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOTLS", "ProconsulDialing", "ProconsulFiles",
      "ProconsulSystem", "SystemPackage",
    ],
    optional: dependencies(["NIOSSL", "TransportSecurity"], trait: "TLS")),
  module(
    "ConsulLifecycle", at: "Sources/Client/ConsulLifecycle", ["ConsulClient", "Logging", "Model", "ServiceLifecycle"]),
  module(
    "ConsulConfiguration", at: "Sources/Client/ConsulConfiguration",
    ["AsyncAlgorithms", "Configuration", "ConsulClient", "Model"]),
  module(
    "ConsulGRPC", at: "Sources/Client/ConsulGRPC", ["Basics", "ConsulClient", "Model"],
    optional: dependencies(["GRPCCore", "GRPCNIOTransportHTTP2Posix"], trait: "GRPC")),
]

/// The webhook, the controller and the servers' companion.
let kubernetes: [Target] = [
  module(
    "ProconsulKubernetes", at: "Sources/Kubernetes",
    [
      "Basics", "ConsulClient", "Logging", "Model", "NIOCore", "NIOPosix", "NIOSSL", "ProconsulCertificates",
      "ProconsulHTTPServer", "ProconsulMeshRules", "TransportSecurity",
    ])
]

/// The command line, and the executable.
let commandLine: [Target] = [
  module(
    "ProconsulCLI", at: "Sources/CLI",
    [
      "Basics", "ConsulClient", "Crypto", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulACL", "ProconsulAWS",
      "ProconsulAge", "ProconsulAgent", "ProconsulAgentConfiguration", "ProconsulAuthentication",
      "ProconsulAuthorization", "ProconsulBaseSubjects", "ProconsulCertificates", "ProconsulCloudJoin",
      "ProconsulComparison", "ProconsulDataPlane", "ProconsulDialing", "ProconsulEnrollment", "ProconsulFiles",
      "ProconsulHCL", "ProconsulHTTPServer", "ProconsulJWT", "ProconsulKernel", "ProconsulKubernetes",
      "ProconsulMeshRules", "ProconsulOperator", "ProconsulOutbound", "ProconsulPeering", "ProconsulProcesses",
      "ProconsulProxySpec", "ProconsulRoutes", "ProconsulServer", "ProconsulSnapshotArchive", "ProconsulStore",
      "ProconsulSubjects", "ProconsulSystem", "ProconsulTelemetry", "ProconsulTextDiff", "ProconsulXML", "Subprocess",
      "SystemPackage",
    ]),
  program(
    "proconsul", at: "Sources/proconsul", ["ProconsulCLI", "ProconsulDialing"] + nameLookup.prefix(1).map(\.name),
    linking: staticRuntime),
]

// MARK: Tests

/// What the tests of several modules share.
let testSupport: [Target] = [
  module("ProconsulTestIsolation", at: "Tests/Support/Isolation", []),
  module("ProconsulTestSeed", at: "Tests/Support/Seed", []),
  module("ProconsulBackendTestSupport", at: "Tests/Support/Backend", ["Model", "NIOCore", "ProconsulKernel"]),
  module(
    "ProconsulSubjectTestSupport", at: "Tests/Support/Subjects",
    [
      "Logging", "Model", "NIOCore", "NIOEmbedded", "ProconsulACL", "ProconsulAuthorization", "ProconsulBaseSubjects",
      "ProconsulGRPC",
      "ProconsulKernel", "ProconsulPeering", "ProconsulRaft", "ProconsulStore", "ProconsulSubjects",
    ]),
  module(
    "ProconsulTestSupport", at: "Tests/Support/Common",
    ["Basics", "Logging", "Model", "NIOCore", "ProconsulRPCFraming"]),
  module(
    "ProconsulServerTestSupport", at: "Tests/Support/Server",
    [
      "Logging", "Model", "NIOCore", "NIOPosix", "NIOSSL", "ProconsulACL", "ProconsulAuthorization",
      "ProconsulBaseSubjects", "ProconsulCA", "ProconsulCertificates", "ProconsulFederation", "ProconsulGRPC",
      "ProconsulKernel", "ProconsulRPC", "ProconsulRaft", "ProconsulServer", "ProconsulStore",
      "ProconsulSubjectTestSupport", "ProconsulTestIsolation", "ProconsulTestSupport", "TransportSecurity",
    ]),
  module("ProconsulJWTTestSupport", at: "Tests/Support/JWT", ["Crypto", "CryptoExtras", "Model", "ProconsulJWT"]),
  module("ProconsulSimulation", at: "Tests/Simulation/Network", ["Basics", "Logging", "ProconsulRaft"]),
  module(
    "ProconsulSimulatedDatacenter", at: "Tests/Simulation/Datacenter",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOEmbedded", "NIOHPACK", "NIOHTTP2", "ProconsulACL",
      "ProconsulAuthorization", "ProconsulBaseSubjects", "ProconsulGRPC", "ProconsulGossip", "ProconsulKernel",
      "ProconsulLocalAgent", "ProconsulPeering", "ProconsulRPC", "ProconsulRaft", "ProconsulServer",
      "ProconsulSimulation", "ProconsulStore", "ProconsulSubjectAPI", "ProconsulSubjectTestSupport",
      "ProconsulSubjects",
    ]),
]

/// `Tests/Unit` mirrors `Sources`.
let unitTests: [Target] = [
  tests("ProconsulSystemTests", at: "Tests/Unit/System", ["ProconsulSystem", "SystemPackage"]),
  tests("BasicsTests", at: "Tests/Unit/Support/Basics", ["Basics"]),
  tests("ProconsulCodecTests", at: "Tests/Unit/Support/Codec", ["Basics", "Model", "ProconsulCodec"]),
  tests("ProconsulFilesTests", at: "Tests/Unit/Support/Files", ["ProconsulFiles", "ProconsulSystem"]),
  tests(
    "ProconsulDialingTests", at: "Tests/Unit/Support/Dialing",
    ["NIOCore", "NIOPosix", "ProconsulDialing", "ProconsulSystem"]),
  tests("ProconsulOutboundTests", at: "Tests/Unit/Support/Outbound", ["ProconsulOutbound"]),
  tests("ProconsulAgeTests", at: "Tests/Unit/Support/Age", ["ProconsulAge", "ProconsulCodec"]),
  tests("ProconsulHCLTests", at: "Tests/Unit/Support/HCL", ["Model", "ProconsulHCL"]),
  tests(
    "ProconsulTelemetryTests", at: "Tests/Unit/Support/Telemetry",
    ["Logging", "Model", "ProconsulSystem", "ProconsulTelemetry"]),
  tests(
    "ProconsulCertificatesTests", at: "Tests/Unit/Support/Certificates",
    ["Basics", "Crypto", "CryptoExtras", "ProconsulCertificates", "SwiftASN1", "X509"]),
  tests(
    "TransportSecurityTests", at: "Tests/Unit/Support/TransportSecurity",
    [
      "Basics", "Crypto", "NIOCore", "NIOEmbedded", "NIOPosix", "NIOSSL", "NIOTLS", "ProconsulCertificates",
      "ProconsulSystem", "SwiftASN1", "TransportSecurity", "X509",
    ]),
  tests(
    "ProconsulFileDescriptorsTests", at: "Tests/Unit/Support/FileDescriptors",
    ["Logging", "NIOCore", "NIOEmbedded", "ProconsulFileDescriptors"]),
  tests(
    "ProconsulHTTPServerTests", at: "Tests/Unit/Support/HTTPServer",
    ["Basics", "NIOCore", "NIOEmbedded", "NIOHPACK", "NIOHTTP2", "NIOPosix", "NIOTLS", "ProconsulHTTPServer"]),
  tests(
    "ProconsulJWTTests", at: "Tests/Unit/Support/JWT",
    ["Basics", "Crypto", "ProconsulCodec", "ProconsulJWT", "ProconsulJWTTestSupport"]),
  tests(
    "ProconsulGRPCTests", at: "Tests/Unit/Support/GRPC",
    ["NIOCore", "NIOEmbedded", "NIOHPACK", "NIOHTTP2", "NIOPosix", "ProconsulGRPC"]),
  tests("ModelTests", at: "Tests/Unit/Records", ["Model", "ProconsulCodec"]),
  tests(
    "ProconsulRaftTests", at: "Tests/Unit/Core/Raft",
    ["Basics", "Logging", "ProconsulRaft", "ProconsulSimulation", "ProconsulSystem"]),
  tests(
    "ProconsulGossipTests", at: "Tests/Unit/Core/Gossip",
    ["Basics", "Logging", "Model", "NIOCore", "NIOEmbedded", "NIOPosix", "ProconsulGossip", "ProconsulTestSupport"]),
  tests(
    "ProconsulRPCFramingTests", at: "Tests/Unit/Core/RPCFraming",
    ["Basics", "Model", "NIOCore", "ProconsulRPCFraming", "ProconsulTestSupport"]),
  tests(
    "ProconsulSnapshotArchiveTests", at: "Tests/Unit/Core/SnapshotArchive",
    ["Basics", "Model", "ProconsulSnapshotArchive", "ProconsulTestSupport"]),
  tests(
    "ProconsulAuthorizationTests", at: "Tests/Unit/Core/Authorization",
    ["Basics", "Model", "ProconsulAuthorization", "ProconsulHCL"]),
  tests(
    "ProconsulAuthenticationTests", at: "Tests/Unit/Subjects/Authentication",
    [
      "Crypto", "CryptoExtras", "Model", "ProconsulAWS", "ProconsulAuthentication", "ProconsulJWT",
      "ProconsulJWTTestSupport", "ProconsulOutbound", "ProconsulXML", "SwiftASN1", "X509",
    ]),
  tests("ProconsulStoreTests", at: "Tests/Unit/Core/Store", ["Basics", "ProconsulStore"]),
  tests(
    "ProconsulKernelTests", at: "Tests/Unit/Core/Kernel",
    ["Basics", "Model", "NIOCore", "NIOEmbedded", "ProconsulAuthorization", "ProconsulKernel", "ProconsulStore"]),
  tests(
    "ProconsulSubjectsTests", at: "Tests/Unit/Subjects",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOEmbedded", "ProconsulACL", "ProconsulAuthorization",
      "ProconsulBackendTestSupport", "ProconsulBaseSubjects", "ProconsulCA", "ProconsulCertificates",
      "ProconsulEnrollment", "ProconsulFederation", "ProconsulGRPC", "ProconsulKernel", "ProconsulMeshRules",
      "ProconsulOperator", "ProconsulOutbound", "ProconsulPeering", "ProconsulRaft", "ProconsulStore",
      "ProconsulSubjectTestSupport", "ProconsulSubjects", "ProconsulTestSupport",
    ]),
  tests(
    "ProconsulServerTests", at: "Tests/Unit/Server/Node",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "NIOEmbedded", "NIOPosix", "ProconsulACL",
      "ProconsulAuthentication", "ProconsulAuthorization", "ProconsulBackendTestSupport", "ProconsulBaseSubjects",
      "ProconsulCA", "ProconsulCertificates", "ProconsulComparison", "ProconsulFederation", "ProconsulKernel",
      "ProconsulOperator", "ProconsulRPC", "ProconsulRPCFraming", "ProconsulRaft", "ProconsulServer",
      "ProconsulServerTestSupport", "ProconsulSnapshotArchive", "ProconsulStore", "ProconsulSubjectAPI",
      "ProconsulSubjectTestSupport", "ProconsulSubjects", "ProconsulTestSupport", "TransportSecurity",
    ]),
  tests(
    "ProconsulRPCTests", at: "Tests/Unit/Server/RPC",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOEmbedded", "NIOHPACK", "NIOHTTP2", "NIOPosix", "NIOSSL",
      "ProconsulACL", "ProconsulAuthorization", "ProconsulBaseSubjects", "ProconsulCA", "ProconsulCertificates",
      "ProconsulComparison", "ProconsulEnrollment", "ProconsulFederation", "ProconsulGRPC", "ProconsulKernel",
      "ProconsulMeshRules", "ProconsulOperator", "ProconsulPeering", "ProconsulRPC", "ProconsulRPCFraming",
      "ProconsulRaft", "ProconsulServer", "ProconsulServerTestSupport", "ProconsulStore", "ProconsulSubjectTestSupport",
      "ProconsulSubjects", "ProconsulTestSupport", "TransportSecurity", "ProconsulHTTPServer", "ProconsulRoutes",
    ]),
  tests(
    "ProconsulAuthoritiesTests", at: "Tests/Unit/Mesh/Authorities",
    ["Model", "ProconsulAuthorities", "ProconsulCA", "ProconsulMeshRules", "ProconsulOutbound"]),
  tests(
    "ProconsulMeshRulesTests", at: "Tests/Unit/Core/MeshRules",
    ["Basics", "Model", "ProconsulMeshRules", "ProconsulTestSupport"]),
  tests(
    "ProconsulProxyConfigurationTests", at: "Tests/Unit/Mesh/ProxyConfiguration",
    [
      "Model", "ProconsulBaseSubjects", "ProconsulCA", "ProconsulKernel", "ProconsulMeshRules", "ProconsulPeering",
      "ProconsulProxyConfiguration", "ProconsulProxySpec", "ProconsulStore", "ProconsulSubjectTestSupport",
    ]),
  tests(
    "ProconsulEnvoyMessagesTests", at: "Tests/Unit/Mesh/EnvoyMessages",
    ["Basics", "Model", "ProconsulEnvoyMessages", "ProconsulTestSupport"]),
  tests(
    "ProconsulXDSTests", at: "Tests/Unit/Mesh/XDS",
    ["Basics", "Model", "ProconsulEnvoyMessages", "ProconsulProxySpec", "ProconsulTestSupport", "ProconsulXDS"]),
  tests(
    "ProconsulControlPlaneTests", at: "Tests/Unit/Mesh/ControlPlane",
    [
      "Basics", "Model", "NIOCore", "NIOEmbedded", "ProconsulBackendTestSupport", "ProconsulCA",
      "ProconsulControlPlane", "ProconsulGRPC", "ProconsulKernel", "ProconsulProxyConfiguration", "ProconsulProxySpec",
      "ProconsulXDS",
    ]),
  tests(
    "ProconsulDataPlaneTests", at: "Tests/Unit/Mesh/DataPlane",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOEmbedded", "NIOSSL", "ProconsulCertificates", "ProconsulDataPlane",
      "ProconsulJWTTestSupport", "ProconsulMeshRules", "ProconsulProxySpec", "ProconsulSystem", "TransportSecurity",
    ]),
  tests(
    "ProconsulAgentConfigurationTests", at: "Tests/Unit/Agent/Configuration",
    ["Basics", "Model", "ProconsulAgentConfiguration", "ProconsulHCL", "ProconsulTestSupport"]),
  tests(
    "ProconsulCloudJoinTests", at: "Tests/Unit/Agent/CloudJoin",
    ["Model", "ProconsulCloudJoin", "ProconsulOutbound"]),
  tests(
    "ProconsulChecksTests", at: "Tests/Unit/Agent/Checks",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "NIOEmbedded", "NIOHPACK", "NIOHTTP1", "NIOHTTP2", "NIOPosix",
      "NIOSSL", "ProconsulChecks", "ProconsulDialing", "ProconsulGRPC", "ProconsulSystem", "TransportSecurity",
    ]),
  tests(
    "ProconsulLocalAgentTests", at: "Tests/Unit/Agent/Local",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulAuthorization", "ProconsulBackendTestSupport",
      "ProconsulBaseSubjects", "ProconsulChecks", "ProconsulKernel", "ProconsulLocalAgent", "ProconsulRPC",
      "ProconsulServer", "ProconsulSubjectTestSupport", "ProconsulSystem", "ProconsulTestSupport", "SystemPackage",
    ]),
  tests(
    "ProconsulLastGoodTests", at: "Tests/Unit/Agent/LastGood",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOEmbedded", "ProconsulACL", "ProconsulAuthorization",
      "ProconsulBackendTestSupport",
      "ProconsulBaseSubjects", "ProconsulKernel", "ProconsulLastGood",
    ]),
  tests(
    "ProconsulDNSTests", at: "Tests/Unit/Agent/DNS",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulBackendTestSupport", "ProconsulBaseSubjects",
      "ProconsulDNS", "ProconsulDialing", "ProconsulKernel",
    ]),
  tests(
    "ProconsulHTTPAPITests", at: "Tests/Unit/Agent/HTTPAPI",
    [
      "Basics", "Logging", "Model", "NIOCore", "NIOEmbedded", "ProconsulACL", "ProconsulAuthorization",
      "ProconsulBaseSubjects", "ProconsulCA", "ProconsulChecks", "ProconsulCodec", "ProconsulHTTPAPI",
      "ProconsulHTTPServer", "ProconsulKernel", "ProconsulLocalAgent", "ProconsulMeshRules", "ProconsulOperator",
      "ProconsulPeering", "ProconsulProxySpec", "ProconsulRPC", "ProconsulRaft", "ProconsulRoutes", "ProconsulServer",
      "ProconsulStore", "ProconsulSubjectTestSupport", "ProconsulSubjects", "ProconsulTelemetry",
      "ProconsulTestSupport", "ProconsulZlib",
    ]),
  tests(
    "ProconsulAgentTests", at: "Tests/Unit/Agent/Main",
    [
      "Basics", "ConsulClient", "Crypto", "Logging", "Model", "NIOCore", "NIOPosix", "NIOSSL", "NIOTLS",
      "ProconsulAgent", "ProconsulAgentConfiguration", "ProconsulAuthorization", "ProconsulBaseSubjects", "ProconsulCA",
      "ProconsulCertificates", "ProconsulControlPlane", "ProconsulDNS", "ProconsulHTTPAPI", "ProconsulKernel",
      "ProconsulLastGood",
      "ProconsulLocalAgent", "ProconsulOperator", "ProconsulProxySpec", "ProconsulRPC", "ProconsulRaft",
      "ProconsulRoutes", "ProconsulServer", "ProconsulStore", "ProconsulSubjects", "ProconsulTelemetry",
      "ProconsulTestSupport", "TransportSecurity",
    ]),
  tests(
    "ConsulClientTests", at: "Tests/Unit/Client/ConsulClient",
    [
      "Basics", "Configuration", "ConsulClient", "ConsulConfiguration", "Model", "NIOCore", "NIOHTTP1", "NIOPosix",
      "NIOSSL", "ProconsulCertificates",
    ]),
  tests(
    "ProconsulKubernetesTests", at: "Tests/Unit/Kubernetes",
    [
      "ConsulClient", "Model", "ProconsulCertificates", "ProconsulKubernetes", "ProconsulMeshRules",
      "ProconsulTestSupport",
    ]),
  tests(
    "ProconsulCLITests", at: "Tests/Unit/CLI",
    [
      "Basics", "ConsulClient", "Model", "ProconsulAWS", "ProconsulAgent", "ProconsulCLI", "ProconsulCertificates",
      "ProconsulOutbound", "ProconsulProxySpec", "ProconsulSnapshotArchive", "ProconsulTestSupport",
    ]),
]

let datacenterTests = tests(
  "ProconsulClusterTests", at: "Tests/Simulation/Scenarios",
  [
    "Basics", "ProconsulKernel", "ProconsulRPC", "ProconsulRaft", "ProconsulServer", "ProconsulSimulatedDatacenter",
    "ProconsulSimulation", "ProconsulStore", "ProconsulSubjects",
  ])

let simulator = program(
  "simulate", at: "Tests/Simulation/Main", ["ProconsulSimulatedDatacenter", "ProconsulSimulation"])

/// The load generator of the benchmark `capacity`.
let fleet = program(
  "fleet", at: "Benchmarks/Fleet",
  [
    "Basics", "Logging", "Model", "NIOCore", "NIOPosix", "ProconsulBaseSubjects", "ProconsulChecks", "ProconsulFiles",
    "ProconsulGossip", "ProconsulKernel", "ProconsulLocalAgent", "ProconsulRPC", "ProconsulServer", "ProconsulSubjects",
    "TransportSecurity",
  ], linking: staticRuntime)

let fuzzer: [Target] = [
  program(
    "fuzz", at: "Tests/Fuzz",
    [
      "Basics", "Crypto", "Logging", "Model", "NIOCore", "NIOEmbedded", "NIOHTTP1", "ProconsulAgentConfiguration",
      "ProconsulAuthentication", "ProconsulBaseSubjects", "ProconsulChecks", "ProconsulCloudJoin",
      "ProconsulControlPlane", "ProconsulDNS",
      "ProconsulDataPlane", "ProconsulEnvoyMessages", "ProconsulGRPC", "ProconsulGossip", "ProconsulHCL",
      "ProconsulHTTPAPI", "ProconsulHTTPServer", "ProconsulJWT", "ProconsulKernel", "ProconsulLastGood",
      "ProconsulLibFuzzer", "ProconsulMeshRules",
      "ProconsulOutbound", "ProconsulPeering", "ProconsulProxySpec", "ProconsulRPC", "ProconsulRPCFraming",
      "ProconsulRaft", "ProconsulRoutes", "ProconsulServer", "ProconsulSnapshotArchive", "ProconsulStore",
      "ProconsulSubjectAPI", "ProconsulSubjectTestSupport", "ProconsulSubjects",
    ], exclude: ["Corpus", "LibFuzzer", "corpus.py"],
    linking: [.unsafeFlags(["-use-ld=lld", "-sanitize=address,fuzzer"])]),
  .systemLibrary(name: "ProconsulLibFuzzer", path: "Tests/Fuzz/LibFuzzer"),
]

let checks: [Target] =
  switch variant {
  case nil, .release: unitTests + nameLookupTests + [datacenterTests, simulator, fleet]
  case .quick: unitTests + nameLookupTests + [simulator, fleet]
  case .sanitized: unitTests.filter { sanitizedTests.contains($0.name) } + fuzzer
  case .fuzzing: fuzzer
  }

// MARK: The package

// Elsewhere than on Linux, the package consists of the client library and the modules that it imports, unless the agent is asked
// for. Nobody has compiled the agent there yet, and a mistake in it must not break the library.
#if os(Linux)
  let hasAgent = Context.environment["PROCONSUL_LIBRARY_ONLY"] == nil
#else
  let hasAgent = Context.environment["PROCONSUL_AGENT"] != nil
#endif

let libraryModules = Set(
  client.map(\.name) + [
    "Basics", "Model", "ProconsulCodec", "ProconsulDialing", "ProconsulFiles", "ProconsulSystem", "TransportSecurity",
  ])
if !hasAgent { system[0].exclude = ["Agent"] }

let allTargets = [
  system, support, nameLookup, records, core, subjects, server, mesh, agent, client, kubernetes, commandLine,
  testSupport, checks,
].joined()

// A target's folder may hold the folders of other targets, also of tests that this kind of build leaves out.
let folders = Set((allTargets + unitTests).compactMap(\.path)).sorted()
for target in allTargets {
  guard let folder = target.path.map({ $0 + "/" }) else { continue }
  target.exclude += folders.filter { $0.hasPrefix(folder) }.map { String($0.dropFirst(folder.count)) }
}

/// The modules of this package that `name` imports, directly or through others, whatever the traits are.
///
/// SwiftPM compiles a module again only if the interface of a direct dependency has changed. But its code also depends on the
/// sizes of the types that those embed. So targets and products name all of these modules.
@MainActor
func modules(below name: String) -> [String] {
  var found = [name]
  var next = 0
  while next < found.count {
    for case .targetItem(let module, nil) in allTargets.first(where: { $0.name == found[next] })?.dependencies ?? []
    where !found.contains(module) {
      found.append(module)
    }
    next += 1
  }
  return Array(found.dropFirst())
}

// The checks of imports want to see only what is listed above.
if Context.environment["PROCONSUL_DIRECT_IMPORTS"] == nil {
  for target in allTargets {
    var named = Set<String>()
    for case .targetItem(let module, _) in target.dependencies { named.insert(module) }
    target.dependencies += modules(below: target.name).filter { !named.contains($0) }.map { .target(name: $0) }
  }
}

let libraryProducts = client.map { Product.library(name: $0.name, targets: [$0.name] + modules(below: $0.name)) }
let executables: [Product] = hasAgent ? [.executable(name: "proconsul", targets: ["proconsul"])] : []

let package = Package(
  name: "proconsul",
  // The first release with the module `Synchronization`.
  platforms: [.macOS(.v15)],
  products: executables + libraryProducts,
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
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-extras", from: "1.35.2"),
    .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
    .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
    .package(url: "https://github.com/grpc/grpc-swift-2", from: "2.4.3"),
    .package(url: "https://github.com/grpc/grpc-swift-nio-transport", from: "2.9.2"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
    .package(url: "https://github.com/apple/swift-system", from: "1.8.1"),
  ],
  targets: allTargets.filter { hasAgent || libraryModules.contains($0.name) })

// MARK: The tested versions

/// The packages that only our dependencies import, each with one of its products.
let indirectDependencies: [(package: String, version: Version, product: String)] = [
  ("swift-algorithms", "1.2.1", "Algorithms"),
  ("swift-atomics", "1.3.0", "Atomics"),
  ("swift-http-structured-headers", "1.7.0", "StructuredFieldValues"),
  ("swift-http-types", "1.8.0", "HTTPTypes"),
  ("swift-nio-transport-services", "1.28.0", "NIOTransportServices"),
  ("swift-numerics", "1.1.1", "RealModule"),
]

// Builds through `make` take the lowest version of each range above, which is the tested one. Users of the library keep the ranges.
if variant != nil {
  package.dependencies = package.dependencies.map { dependency in
    guard case .sourceControl(_, let url, .range(let versions)) = dependency.kind else { return dependency }
    return .package(url: url, exact: versions.lowerBound, traits: dependency.traits)
  }
  for (name, version, product) in indirectDependencies {
    let url = "https://github.com/apple/\(name).git"
    package.dependencies.append(.package(url: url, exact: version))
    // SwiftPM warns about a package that no target names. Under this condition, naming it compiles and links nothing.
    system[0].dependencies.append(.product(name: product, package: name, condition: .when(platforms: [.wasi])))
  }
}
