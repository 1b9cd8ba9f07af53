// swift-tools-version: 6.2
import PackageDescription

// docs/architecture.md describes the modules, and docs/internals/builds.md the flags.
//
// A target is declared after the targets that it depends on, and may import what they depend on, too. A module's name begins with
// `Proconsul` unless users of the client library import it, because names must be unique among all packages of a build.

let package = Package(
  name: "proconsul",
  // The first release with the module `Synchronization`.
  platforms: [.macOS(.v15)],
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
  ])

// MARK: The client library, and what it shares with the agent

add(.target(name: "ProconsulCLibrary", path: "Sources/System/C/Library"))
module(
  "ProconsulSystem", at: "Sources/System",
  [
    "ProconsulCLibrary", .product(name: "NIOCore", package: "swift-nio"),
    .product(name: "SystemPackage", package: "swift-system"),
  ], exclude: ["C"], options: [.specialised, .hiddenMembers])
let systemModule = package.targets[1]
module("Basics", at: "Sources/Support/Basics", ["ProconsulSystem"], options: [.specialised])
module("ProconsulCodec", at: "Sources/Support/Codec", ["Basics"], options: [.inlined])
module("ProconsulFiles", at: "Sources/Support/Files", ["ProconsulCodec"])
module(
  "ProconsulDialing", at: "Sources/Support/Dialing",
  ["Basics", .product(name: "NIOPosix", package: "swift-nio")])
module(
  "TransportSecurity", at: "Sources/Support/TransportSecurity",
  [
    "ProconsulFiles", .product(name: "NIOEmbedded", package: "swift-nio"),
    .product(name: "NIOSSL", package: "swift-nio-ssl"), .product(name: "NIOTLS", package: "swift-nio"),
    .product(name: "SwiftASN1", package: "swift-asn1"), .product(name: "X509", package: "swift-certificates"),
  ])
module("Model", at: "Sources/Records", ["ProconsulCodec"], options: [.inlined])
library(
  "ConsulClient", at: "Sources/Client/ConsulClient",
  [
    "Model", "ProconsulDialing", "ProconsulFiles", .product(name: "NIOHTTP1", package: "swift-nio"),
    .product(name: "NIOSSL", package: "swift-nio-ssl", condition: .when(traits: ["TLS"])),
    .target(name: "TransportSecurity", condition: .when(traits: ["TLS"])),
  ])
library(
  "ConsulLifecycle", at: "Sources/Client/ConsulLifecycle",
  [
    "ConsulClient", .product(name: "Logging", package: "swift-log"),
    .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
  ])
library(
  "ConsulConfiguration", at: "Sources/Client/ConsulConfiguration",
  [
    "ConsulClient", .product(name: "AsyncAlgorithms", package: "swift-async-algorithms"),
    .product(name: "Configuration", package: "swift-configuration"),
  ])
library(
  "ConsulGRPC", at: "Sources/Client/ConsulGRPC",
  [
    "ConsulClient", .product(name: "GRPCCore", package: "grpc-swift-2", condition: .when(traits: ["GRPC"])),
    .product(
      name: "GRPCNIOTransportHTTP2Posix", package: "grpc-swift-nio-transport", condition: .when(traits: ["GRPC"])),
  ])

let libraryTargets = package.targets

// MARK: What knows nothing of Consul's records

module("ProconsulHCL", at: "Sources/Support/HCL", ["ProconsulCodec"])
module(
  "ProconsulTelemetry", at: "Sources/Support/Telemetry",
  ["ProconsulDialing", "ProconsulFiles", .product(name: "Logging", package: "swift-log")], options: [.specialised])
module(
  "ProconsulCertificates", at: "Sources/Support/Certificates",
  [
    "ProconsulSystem", .product(name: "Crypto", package: "swift-crypto"),
    .product(name: "CryptoExtras", package: "swift-crypto"), .product(name: "SwiftASN1", package: "swift-asn1"),
    .product(name: "X509", package: "swift-certificates"),
  ], options: [.cold])
module(
  "ProconsulJWT", at: "Sources/Support/JWT",
  [
    "ProconsulCodec", .product(name: "Crypto", package: "swift-crypto"),
    .product(name: "CryptoExtras", package: "swift-crypto"), .product(name: "SwiftASN1", package: "swift-asn1"),
    .product(name: "X509", package: "swift-certificates"),
  ])
module(
  "ProconsulFileDescriptors", at: "Sources/Support/FileDescriptors",
  ["Basics", .product(name: "Logging", package: "swift-log")])
add(.systemLibrary(name: "ProconsulZlib", path: "Sources/Support/Zlib", providers: [.apt(["zlib1g-dev"])]))
module(
  "ProconsulHTTPServer", at: "Sources/Support/HTTPServer",
  [
    "ProconsulDialing", "ProconsulFileDescriptors", "ProconsulZlib", "TransportSecurity",
    .product(name: "NIOHPACK", package: "swift-nio-http2"), .product(name: "NIOHTTP2", package: "swift-nio-http2"),
  ], options: [.inlined])
module(
  "ProconsulGRPC", at: "Sources/Support/GRPC",
  [
    "ProconsulTelemetry", .product(name: "NIOHPACK", package: "swift-nio-http2"),
    .product(name: "NIOHTTP2", package: "swift-nio-http2"),
  ])
module("ProconsulPlantedBugs", at: "Sources/Support/PlantedBugs", ["ProconsulSystem"])
module("ProconsulOutbound", at: "Sources/Support/Outbound", ["ProconsulCodec"], options: [.cold])
module(
  "ProconsulAge", at: "Sources/Support/Age", ["ProconsulCodec", .product(name: "Crypto", package: "swift-crypto")])
module("ProconsulTextDiff", at: "Sources/Support/TextDiff", ["ProconsulSystem"])
module("ProconsulXML", at: "Sources/Support/XML", [])
module(
  "ProconsulAWS", at: "Sources/Support/AWS",
  ["ProconsulOutbound", "ProconsulXML", .product(name: "Crypto", package: "swift-crypto")])
module(
  "ProconsulProcesses", at: "Sources/Support/Processes",
  ["ProconsulFileDescriptors", "ProconsulFiles", .product(name: "Subprocess", package: "swift-subprocess")],
  options: [.cold])
// A module map cannot name its library by system, and Apple's linker has no way to ask for an archive by name.
#if os(Linux)
  add(.systemLibrary(name: "ProconsulLibYAML", path: "Sources/Support/LibYAML", providers: [.apt(["libyaml-dev"])]))
#else
  add(.systemLibrary(name: "ProconsulLibYAML", path: "Sources/Support/LibYAML/Darwin", providers: [.brew(["libyaml"])]))
#endif

// The executable's own resolver and crash reports. On macOS, only the system's resolver knows the name servers.
#if os(Linux)
  add(.systemLibrary(name: "ProconsulCAres", path: "Sources/Support/CAres", providers: [.apt(["libc-ares-dev"])]))
  module(
    "ProconsulNameLookup", at: "Sources/Support/NameLookup", ["ProconsulCAres", "ProconsulDialing", "ProconsulFiles"])
  add(
    .target(
      name: "ProconsulExecutable", path: "Sources/System/C/Executable",
      linkerSettings: [
        .linkedLibrary("z"),
        .unsafeFlags(["--wrap=open", "--wrap=setpriority", "--build-id"].flatMap { ["-Xlinker", $0] }),
      ]))
  let executableImports: [Target.Dependency] = ["ProconsulCLI", "ProconsulExecutable", "ProconsulNameLookup"]
#else
  let executableImports: [Target.Dependency] = ["ProconsulCLI"]
#endif

// MARK: Consensus, gossip, and what subjects are made of

module("ProconsulRaft", at: "Sources/Core/Raft", ["ProconsulPlantedBugs", "ProconsulTelemetry"])
module(
  "ProconsulGossip", at: "Sources/Core/Gossip",
  [
    "Model", "ProconsulFileDescriptors", "ProconsulTelemetry", "ProconsulZlib",
    .product(name: "Crypto", package: "swift-crypto"), .product(name: "HeapModule", package: "swift-collections"),
  ])
module("ProconsulRPCFraming", at: "Sources/Core/RPCFraming", ["Model"], options: [.specialised, .plainImports])
module(
  "ProconsulSnapshotArchive", at: "Sources/Core/SnapshotArchive",
  ["Model", "ProconsulAge", "ProconsulFiles", "ProconsulZlib"])
module(
  "ProconsulAuthorization", at: "Sources/Core/Authorization", ["Model", "ProconsulHCL"],
  options: [.inlined, .plainImports])
module("ProconsulStore", at: "Sources/Core/Store", ["Model"], options: [.specialised, .plainImports])
module(
  "ProconsulKernel", at: "Sources/Core/Kernel", ["ProconsulAuthorization", "ProconsulRaft", "ProconsulStore"],
  options: [.specialised, .plainImports])
module(
  "ProconsulRoutes", at: "Sources/Core/Routes", ["ProconsulHTTPServer", "ProconsulKernel"],
  options: [.inlined, .plainImports])
module("ProconsulSubjectAPI", at: "Sources/Core/SubjectAPI", ["ProconsulRoutes"])
module("ProconsulMeshRules", at: "Sources/Core/MeshRules", ["Model"])

// MARK: What a datacenter stores and answers

module(
  "ProconsulAuthentication", at: "Sources/Subjects/Authentication",
  ["ProconsulAWS", "ProconsulAuthorization", "ProconsulJWT", "ProconsulTelemetry"])
module("ProconsulACL", at: "Sources/Subjects/ACL", ["ProconsulAuthentication", "ProconsulSubjectAPI"])
module("ProconsulCA", at: "Sources/Subjects/CA", ["ProconsulACL", "ProconsulCertificates", "ProconsulMeshRules"])
module(
  "ProconsulBaseSubjects", at: "Sources/Subjects/Base",
  ["ProconsulCA", .product(name: "HeapModule", package: "swift-collections")])
module("ProconsulComparison", at: "Sources/Subjects/Comparison", ["ProconsulSubjectAPI"])
module("ProconsulEnrollment", at: "Sources/Subjects/Enrollment", ["ProconsulBaseSubjects"], options: [.cold])
module("ProconsulFederation", at: "Sources/Subjects/Federation", ["ProconsulBaseSubjects"])
module("ProconsulOperator", at: "Sources/Subjects/Operator", ["ProconsulBaseSubjects"])
module("ProconsulPeering", at: "Sources/Subjects/Peering", ["ProconsulBaseSubjects", "ProconsulGRPC"])
module(
  "ProconsulSubjects", at: "Sources/Subjects",
  ["ProconsulComparison", "ProconsulEnrollment", "ProconsulFederation", "ProconsulOperator", "ProconsulPeering"],
  exclude: ["ACL", "Authentication", "Base", "CA", "Comparison", "Enrollment", "Federation", "Operator", "Peering"])

// MARK: A server, and the calls between agents

module("ProconsulServer", at: "Sources/Server/Node", ["ProconsulSnapshotArchive", "ProconsulSubjects"])
module("ProconsulRPC", at: "Sources/Server/RPC", ["ProconsulRPCFraming", "ProconsulServer"])

// MARK: The service mesh

module("ProconsulProxySpec", at: "Sources/Mesh/ProxySpec", ["ProconsulMeshRules"])
module(
  "ProconsulProxyConfiguration", at: "Sources/Mesh/ProxyConfiguration",
  ["ProconsulFederation", "ProconsulPeering", "ProconsulProxySpec"])
module("ProconsulAuthorities", at: "Sources/Mesh/Authorities", ["ProconsulCA"], options: [.cold])
add(
  .target(
    name: "ProconsulEnvoyDescriptors", path: "Sources/Mesh/EnvoyDescriptors",
    exclude: ["README.md", "sets", "sets.inc"]))
module("ProconsulEnvoyMessages", at: "Sources/Mesh/EnvoyMessages", ["Model", "ProconsulEnvoyDescriptors"])
module(
  "ProconsulXDS", at: "Sources/Mesh/XDS",
  ["ProconsulEnvoyMessages", "ProconsulProxySpec", .product(name: "Crypto", package: "swift-crypto")])
module("ProconsulControlPlane", at: "Sources/Mesh/ControlPlane", ["ProconsulProxyConfiguration", "ProconsulXDS"])
module(
  "ProconsulDataPlane", at: "Sources/Mesh/DataPlane",
  [
    "ProconsulHTTPServer", "ProconsulJWT", "ProconsulProxySpec", "ProconsulTelemetry",
    .product(name: "NIOHTTP1", package: "swift-nio"),
  ])

// MARK: What runs on every node

module(
  "ProconsulCloudJoin", at: "Sources/Agent/CloudJoin",
  ["Model", "ProconsulAWS", "ProconsulFiles", "ProconsulJWT", "ProconsulLibYAML"],
  options: [.cold])
module(
  "ProconsulAgentConfiguration", at: "Sources/Agent/Configuration", ["ProconsulCloudJoin", "ProconsulSubjects"],
  options: [.cold])
module(
  "ProconsulChecks", at: "Sources/Agent/Checks",
  [
    "Model", "ProconsulGRPC", "ProconsulOutbound", "ProconsulProcesses", "TransportSecurity",
    .product(name: "NIOHTTP1", package: "swift-nio"), .product(name: "NIOHTTPCompression", package: "swift-nio-extras"),
  ])
module("ProconsulLocalAgent", at: "Sources/Agent/Local", ["ProconsulBaseSubjects", "ProconsulChecks"])
module("ProconsulDNS", at: "Sources/Agent/DNS", ["ProconsulBaseSubjects"])
module("ProconsulLastGood", at: "Sources/Agent/LastGood", ["ProconsulBaseSubjects"])
module(
  "ProconsulHTTPAPI", at: "Sources/Agent/HTTPAPI", ["ProconsulLocalAgent", "ProconsulProxySpec", "ProconsulSubjects"])
add(.target(name: "ProconsulCommit", path: "Sources/Agent/Commit"))
add(.target(name: "ProconsulWebUI", path: "Sources/WebUI/embedded", cSettings: [.headerSearchPath(".")]))
module(
  "ProconsulAgent", at: "Sources/Agent/Main",
  [
    "ConsulClient", "ProconsulAgentConfiguration", "ProconsulAuthorities", "ProconsulCommit", "ProconsulControlPlane",
    "ProconsulDNS", "ProconsulDataPlane", "ProconsulGossip", "ProconsulHTTPAPI", "ProconsulLastGood", "ProconsulRPC",
    "ProconsulWebUI", .product(name: "UnixSignals", package: "swift-service-lifecycle"),
  ], options: [.cold])

// MARK: Kubernetes, the command line and the executable

module(
  "ProconsulKubernetes", at: "Sources/Kubernetes",
  ["ConsulClient", "ProconsulCertificates", "ProconsulHTTPServer", "ProconsulMeshRules"], options: [.cold])
module(
  "ProconsulCLI", at: "Sources/CLI", ["ProconsulAgent", "ProconsulKubernetes", "ProconsulTextDiff"], options: [.cold])
program(
  "proconsul", at: "Sources/proconsul", executableImports, linking: staticRuntime() + staticCLibrary() + functionOrder()
)

// MARK: What tests share, the simulation and the load generator

module("ProconsulTestIsolation", at: "Tests/Support/Isolation", [])
module("ProconsulTestSeed", at: "Tests/Support/Seed", [])
module("ProconsulSimulation", at: "Tests/Simulation/Network", ["ProconsulRaft"], options: [.hot])
module("ProconsulBackendTestSupport", at: "Tests/Support/Backend", ["ProconsulKernel"])
module("ProconsulSubjectTestSupport", at: "Tests/Support/Subjects", ["ProconsulSubjects"], options: [.hot])
module(
  "ProconsulTestSupport", at: "Tests/Support/Common",
  ["ProconsulRPCFraming", .product(name: "Logging", package: "swift-log")], options: [.hot])
module(
  "ProconsulServerTestSupport", at: "Tests/Support/Server",
  [
    "ProconsulRPC", "ProconsulSimulation", "ProconsulSubjectTestSupport", "ProconsulTestIsolation",
    "ProconsulTestSupport",
  ])
module("ProconsulJWTTestSupport", at: "Tests/Support/JWT", ["Model", "ProconsulJWT"])
module(
  "ProconsulSimulatedDatacenter", at: "Tests/Simulation/Datacenter",
  [
    "ProconsulGossip", "ProconsulLastGood", "ProconsulLocalAgent", "ProconsulRPC", "ProconsulSimulation",
    "ProconsulSubjectTestSupport",
  ],
  options: [.hot])
program("simulate", at: "Tests/Simulation/Main", ["ProconsulSimulatedDatacenter"], options: [.hot])
if BuildKind.current == .release {
  // The same objects with the machine's C library, for the tests that set the clock through `LD_PRELOAD`.
  program("proconsul-dynamic", at: "Tests/DynamicExecutable", executableImports, linking: staticRuntime())
}
program(
  "fleet", at: "Benchmarks/Fleet", ["ProconsulGossip", "ProconsulLocalAgent", "ProconsulRPC"], linking: staticRuntime(),
  options: [.hiddenMembers])

// MARK: Tests, in folders that mirror `Sources`

tests("ProconsulSystemTests", at: "Tests/Unit/System", ["ProconsulSystem"])
tests("BasicsTests", at: "Tests/Unit/Support/Basics", ["Basics"])
tests("ProconsulCodecTests", at: "Tests/Unit/Support/Codec", ["Model"])
tests("ProconsulFilesTests", at: "Tests/Unit/Support/Files", ["ProconsulFiles"])
tests("ProconsulDialingTests", at: "Tests/Unit/Support/Dialing", ["ProconsulDialing"])
tests("ProconsulOutboundTests", at: "Tests/Unit/Support/Outbound", ["ProconsulOutbound"])
tests("ProconsulAgeTests", at: "Tests/Unit/Support/Age", ["ProconsulAge"])
tests("ProconsulHCLTests", at: "Tests/Unit/Support/HCL", ["Model", "ProconsulHCL"])
tests("ProconsulTelemetryTests", at: "Tests/Unit/Support/Telemetry", ["Model", "ProconsulTelemetry"])
tests("ProconsulCertificatesTests", at: "Tests/Unit/Support/Certificates", ["Basics", "ProconsulCertificates"])
tests(
  "TransportSecurityTests", at: "Tests/Unit/Support/TransportSecurity",
  ["ProconsulCertificates", "TransportSecurity", .product(name: "NIOPosix", package: "swift-nio")])
tests(
  "ProconsulFileDescriptorsTests", at: "Tests/Unit/Support/FileDescriptors",
  ["ProconsulFileDescriptors", .product(name: "NIOEmbedded", package: "swift-nio")])
tests("ProconsulHTTPServerTests", at: "Tests/Unit/Support/HTTPServer", ["ProconsulHTTPServer"])
tests("ProconsulJWTTests", at: "Tests/Unit/Support/JWT", ["ProconsulJWTTestSupport"])
tests(
  "ProconsulGRPCTests", at: "Tests/Unit/Support/GRPC",
  ["ProconsulGRPC", .product(name: "NIOEmbedded", package: "swift-nio")])
tests("ModelTests", at: "Tests/Unit/Records", ["Model"])
tests("ProconsulRaftTests", at: "Tests/Unit/Core/Raft", ["ProconsulSimulation"], options: [.hot])
tests(
  "ProconsulGossipTests", at: "Tests/Unit/Core/Gossip",
  ["ProconsulGossip", "ProconsulTestSupport", .product(name: "NIOEmbedded", package: "swift-nio")], options: [.hot])
tests("ProconsulRPCFramingTests", at: "Tests/Unit/Core/RPCFraming", ["ProconsulTestSupport"])
tests(
  "ProconsulSnapshotArchiveTests", at: "Tests/Unit/Core/SnapshotArchive",
  ["ProconsulSnapshotArchive", "ProconsulTestSupport"])
tests("ProconsulAuthorizationTests", at: "Tests/Unit/Core/Authorization", ["ProconsulAuthorization"], options: [.hot])
tests(
  "ProconsulAuthenticationTests", at: "Tests/Unit/Subjects/Authentication",
  ["ProconsulAuthentication", "ProconsulJWTTestSupport"])
tests("ProconsulStoreTests", at: "Tests/Unit/Core/Store", ["ProconsulStore"], options: [.hot])
tests(
  "ProconsulKernelTests", at: "Tests/Unit/Core/Kernel",
  ["ProconsulKernel", .product(name: "NIOEmbedded", package: "swift-nio")])
tests(
  "ProconsulSubjectsTests", at: "Tests/Unit/Subjects",
  [
    "ProconsulBackendTestSupport", "ProconsulProxyConfiguration", "ProconsulSubjectTestSupport", "ProconsulTestSupport",
  ],
  exclude: ["Authentication"])
tests(
  "ProconsulServerTests", at: "Tests/Unit/Server/Node", ["ProconsulBackendTestSupport", "ProconsulServerTestSupport"])
tests("ProconsulRPCTests", at: "Tests/Unit/Server/RPC", ["ProconsulServerTestSupport"])
tests("ProconsulAuthoritiesTests", at: "Tests/Unit/Mesh/Authorities", ["ProconsulAuthorities"])
tests("ProconsulMeshRulesTests", at: "Tests/Unit/Core/MeshRules", ["ProconsulMeshRules", "ProconsulTestSupport"])
tests(
  "ProconsulProxyConfigurationTests", at: "Tests/Unit/Mesh/ProxyConfiguration",
  ["ProconsulProxyConfiguration", "ProconsulSubjectTestSupport"])
tests(
  "ProconsulEnvoyMessagesTests", at: "Tests/Unit/Mesh/EnvoyMessages",
  ["ProconsulEnvoyMessages", "ProconsulTestSupport"])
tests("ProconsulXDSTests", at: "Tests/Unit/Mesh/XDS", ["ProconsulTestSupport", "ProconsulXDS"])
tests(
  "ProconsulControlPlaneTests", at: "Tests/Unit/Mesh/ControlPlane",
  ["ProconsulBackendTestSupport", "ProconsulControlPlane"])
tests(
  "ProconsulDataPlaneTests", at: "Tests/Unit/Mesh/DataPlane",
  ["ProconsulCertificates", "ProconsulDataPlane", "ProconsulJWTTestSupport"])
tests(
  "ProconsulAgentConfigurationTests", at: "Tests/Unit/Agent/Configuration",
  ["ProconsulAgentConfiguration", "ProconsulTestSupport"])
tests("ProconsulCloudJoinTests", at: "Tests/Unit/Agent/CloudJoin", ["ProconsulCloudJoin"])
tests(
  "ProconsulChecksTests", at: "Tests/Unit/Agent/Checks",
  ["ProconsulChecks", .product(name: "Crypto", package: "swift-crypto")])
tests(
  "ProconsulLocalAgentTests", at: "Tests/Unit/Agent/Local",
  [
    "ProconsulBackendTestSupport", "ProconsulLocalAgent", "ProconsulRPC", "ProconsulSubjectTestSupport",
    "ProconsulTestSupport",
  ])
tests("ProconsulLastGoodTests", at: "Tests/Unit/Agent/LastGood", ["ProconsulBackendTestSupport", "ProconsulLastGood"])
tests("ProconsulDNSTests", at: "Tests/Unit/Agent/DNS", ["ProconsulBackendTestSupport", "ProconsulDNS"])
tests(
  "ProconsulHTTPAPITests", at: "Tests/Unit/Agent/HTTPAPI",
  ["ProconsulHTTPAPI", "ProconsulRPC", "ProconsulSubjectTestSupport", "ProconsulTestSupport"])
tests("ProconsulAgentTests", at: "Tests/Unit/Agent/Main", ["ProconsulAgent", "ProconsulTestSupport"])
tests(
  "ConsulClientTests", at: "Tests/Unit/Client/ConsulClient",
  ["ConsulConfiguration", "ProconsulCertificates", .product(name: "NIOSSL", package: "swift-nio-ssl")])
tests("ProconsulKubernetesTests", at: "Tests/Unit/Kubernetes", ["ProconsulKubernetes", "ProconsulTestSupport"])
tests("ProconsulCLITests", at: "Tests/Unit/CLI", ["ProconsulCLI", "ProconsulTestSupport"])
tests("ProconsulClusterTests", at: "Tests/Simulation/Scenarios", ["ProconsulSimulatedDatacenter"])
#if os(Linux)
  tests("ProconsulNameLookupTests", at: "Tests/Unit/Support/NameLookup", ["ProconsulNameLookup"])
#endif

if BuildKind.current == .sanitized || BuildKind.current == .fuzzing {
  add(.systemLibrary(name: "ProconsulLibFuzzer", path: "Tests/Fuzz/LibFuzzer"))
  program(
    "fuzz", at: "Tests/Fuzz",
    [
      "ProconsulAgentConfiguration", "ProconsulControlPlane", "ProconsulDNS", "ProconsulDataPlane", "ProconsulGossip",
      "ProconsulHTTPAPI", "ProconsulLastGood", "ProconsulLibFuzzer", "ProconsulRPC", "ProconsulSubjectTestSupport",
    ], exclude: ["Corpus", "LibFuzzer", "corpus.py"],
    linking: [.unsafeFlags(["-use-ld=lld", "-sanitize=address,fuzzer"])])
}

// Elsewhere than on Linux, the package consists of the client library, unless the agent is asked for. Nobody has compiled the
// agent there yet, and a mistake in it must not break the library.
#if os(Linux)
  let hasAgent = Context.environment["PROCONSUL_LIBRARY_ONLY"] == nil
#else
  let hasAgent = Context.environment["PROCONSUL_AGENT"] != nil
#endif
if hasAgent {
  package.products.append(.executable(name: "proconsul", targets: ["proconsul"]))
} else {
  package.targets = libraryTargets
  systemModule.exclude.append("Agent")
}

// MARK: The tested versions

// Builds through `make` take the lowest version of each range, which is the tested one. Users of the library keep the ranges.
if BuildKind.current != nil {
  package.dependencies = package.dependencies.map { dependency in
    guard case .sourceControl(_, let url, .range(let versions)) = dependency.kind else { return dependency }
    return .package(url: url, exact: versions.lowerBound, traits: dependency.traits)
  }
  pin("swift-algorithms", "1.2.1", product: "Algorithms")
  pin("swift-atomics", "1.3.0", product: "Atomics")
  pin("swift-http-structured-headers", "1.7.0", product: "StructuredFieldValues")
  pin("swift-http-types", "1.8.0", product: "HTTPTypes")
  pin("swift-nio-transport-services", "1.28.0", product: "NIOTransportServices")
  pin("swift-numerics", "1.1.1", product: "RealModule")
}

/// Fixes the version of a package that only our dependencies import.
@MainActor func pin(_ name: String, _ version: Version, product: String) {
  let url = "https://github.com/apple/\(name).git"
  package.dependencies.append(.package(url: url, exact: version))
  // SwiftPM warns about a package that no target names. Under this condition, naming it compiles and links nothing.
  systemModule.dependencies.append(.product(name: product, package: name, condition: .when(platforms: [.wasi])))
}

// MARK: Declaring targets

@MainActor func module(
  _ name: String, at path: String, _ imports: [Target.Dependency], exclude: [String] = [], options: [TargetOption] = []
) {
  add(.target(name: name, dependencies: imports, path: path, exclude: exclude), options)
}

@MainActor func library(_ name: String, at path: String, _ imports: [Target.Dependency]) {
  let target = Target.target(name: name, dependencies: imports, path: path)
  add(target)
  package.products.append(.library(name: name, targets: [name] + ownModules(in: target.dependencies)))
}

@MainActor func program(
  _ name: String, at path: String, _ imports: [Target.Dependency], exclude: [String] = [],
  linking: [LinkerSetting] = [], options: [TargetOption] = []
) {
  add(
    .executableTarget(name: name, dependencies: imports, path: path, exclude: exclude, linkerSettings: linking), options
  )
}

@MainActor func tests(
  _ name: String, at path: String, _ imports: [Target.Dependency], exclude: [String] = [], options: [TargetOption] = []
) {
  let linking: [LinkerSetting] = BuildKind.current == .sanitized ? [.unsafeFlags(["-sanitize=address"])] : []
  let imports = imports + ["ProconsulTestIsolation", "ProconsulTestSeed"]
  add(.testTarget(name: name, dependencies: imports, path: path, exclude: exclude, linkerSettings: linking), options)
}

/// SwiftPM compiles a module again only if the interface of a direct dependency has changed. But the module's code also depends
/// on the sizes of the types that those embed, so a target takes over the modules that its dependencies depend on.
@MainActor func add(_ target: Target, _ options: [TargetOption] = []) {
  let named = ownModules(in: target.dependencies)
  let inherited = package.targets.filter { named.contains($0.name) }.flatMap { ownModules(in: $0.dependencies) }
  target.dependencies += Set(inherited).subtracting(named).sorted().map { .byName(name: $0) }
  if target.type != .system { target.swiftSettings = swiftSettings(of: target, options) }
  package.targets.append(target)
}

func ownModules(in dependencies: [Target.Dependency]) -> [String] {
  dependencies.compactMap { if case .byNameItem(let name, nil) = $0 { name } else { nil } }
}

// MARK: Compiler flags

/// What `.ci/swift` asks for. Without a kind, this is the package as plain SwiftPM builds it.
enum BuildKind: String {
  case release, quick, sanitized, fuzzing

  static let current = Context.environment["PROCONSUL_BUILD_KIND"].flatMap(Self.init)
}

enum TargetOption {
  /// Runs once or rarely, and leaves the heavy work to other modules, so it is never optimised.
  case cold
  /// Test code in which simulations and random tests spend their time. Other test code is not optimised.
  case hot
  /// Small, and on the path of every request: other modules specialise its generic code, and inline any of its functions.
  case specialised
  /// On the path of every request, but its generic code has too many uses to specialise. Small functions are inlined.
  case inlined
  /// Uses `import` where others use `package import`, which would keep its functions from being inlined in other modules.
  case plainImports
  /// Uses fields of C structures that the compiler attributes to a private module of NIO, which must not be imported.
  case hiddenMembers
}

func swiftSettings(of target: Target, _ options: [TargetOption]) -> [SwiftSetting] {
  var settings: [SwiftSetting] = [.define("LINUX_EXECUTABLE", .when(platforms: [.linux]))]
  if !options.contains(.plainImports) { settings.append(.enableUpcomingFeature("InternalImportsByDefault")) }
  if !options.contains(.hiddenMembers) { settings.append(.enableUpcomingFeature("MemberImportVisibility")) }
  // The next release of the compiler or of a library may warn. That is for CI to notice, and must not break anybody's clone.
  if BuildKind.current != nil, Context.environment["CI"] != nil { settings.append(.treatAllWarnings(as: .error)) }
  let flags = compilerFlags(options, isTest: target.path?.hasPrefix("Tests/") == true)
  return flags.isEmpty ? settings : settings + [.unsafeFlags(flags, .when(configuration: .release))]
}

func compilerFlags(_ options: [TargetOption], isTest: Bool) -> [String] {
  // Without the second flag, each unoptimised module would be parsed and type-checked twice.
  let unoptimised = ["-Onone", "-no-emit-module-separately-wmo"]
  let optimisation = options.contains(.cold) ? unoptimised + ["-assert-config", "Release"] : []
  // Cross-module optimisation covers `package` declarations only together with `-enable-testing`.
  let release = ["-enable-testing", "-Xfrontend", "-enforce-exclusivity=checked"]
  return switch BuildKind.current {
  case nil: optimisation
  case .release where isTest && !options.contains(.hot): unoptimised + release
  case .release where options.contains(.specialised): release + ["-cross-module-optimization"]
  case .release where options.contains(.inlined): release + ["-enable-default-cmo"]
  case .release: optimisation + release
  case .quick: ["-DDEBUG"]
  case .sanitized: ["-DDEBUG", isTest ? "-DSANITIZED" : "-sanitize=address"]
  case .fuzzing: unoptimised + ["-DDEBUG", "-enable-testing", "-sanitize=address,fuzzer"]
  }
}

/// On Linux, the executable carries the Swift runtime and Foundation inside, so that it runs on a machine without a toolchain.
/// (`--static-swift-stdlib` would do the same for every product, but the test runner needs the dynamic Testing library.)
func staticRuntime() -> [LinkerSetting] {
  let libraries = [
    "Foundation", "FoundationEssentials", "FoundationInternationalization", "FoundationNetworking",
    "_FoundationCollections", "_FoundationCShims", "_FoundationICU", "CoreFoundation", "_CFURLSessionInterface",
    "_CFXMLInterface", "swiftSynchronization", "swiftObservation", "swiftDistributed",
  ]
  let group = ["-Xlinker", "--start-group"] + libraries.map { "-l\($0)" } + ["-Xlinker", "--end-group"]
  // The runtime's flags would export every symbol, and so keep the linker from dropping unused code.
  let flags = ["-static-stdlib", "-use-ld=lld"] + group + ["-Xlinker", "--no-export-dynamic"]
  return [.unsafeFlags(flags, .when(platforms: [.linux]))]
}

/// The binary that ships needs no library at all. The Swift driver's own `-pie` is then an unused argument.
func staticCLibrary() -> [LinkerSetting] {
  let flags = ["-Xclang-linker", "-static-pie", "-Xclang-linker", "-Qunused-arguments"]
  return BuildKind.current == .release ? [.unsafeFlags(flags, .when(platforms: [.linux]))] : []
}

/// Places the functions of everyday work together: docs/internals/builds.md. Names that no longer exist are ignored.
func functionOrder() -> [LinkerSetting] {
  let flags = ["--symbol-ordering-file=\(Context.packageDirectory)/.build/function-order", "--no-warn-symbol-ordering"]
  guard BuildKind.current == .release else { return [] }
  return [.unsafeFlags(flags.flatMap { ["-Xlinker", $0] }, .when(platforms: [.linux]))]
}
