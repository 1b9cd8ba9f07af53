// swift-tools-version: 6.2
import PackageDescription

// With an agent running: swift run Tour. The examples find it as the command line does, by CONSUL_HTTP_ADDR.

func example(_ name: String, _ product: String, _ others: Target.Dependency...) -> Target {
  .executableTarget(name: name, dependencies: [.product(name: product, package: "proconsul")] + others)
}

let package = Package(
  name: "examples",
  platforms: [.macOS(.v15)],
  dependencies: [
    .package(name: "proconsul", path: "../..", traits: ["TLS", "GRPC"]),
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/grpc/grpc-swift-nio-transport", from: "2.9.2"),
  ],
  targets: [
    example("Tour", "ConsulClient"),
    example("Register", "ConsulLifecycle"),
    example("Settings", "ConsulConfiguration"),
    example("Greeter", "ConsulGRPC", .product(name: "GRPCNIOTransportHTTP2Posix", package: "grpc-swift-nio-transport")),
    example("Native", "ConsulClient", .product(name: "NIOPosix", package: "swift-nio")),
  ])
