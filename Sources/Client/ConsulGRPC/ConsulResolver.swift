#if GRPC
  import Basics
  public import ConsulClient
  public import GRPCCore
  public import GRPCNIOTransportHTTP2Posix
  import Model

  /// A service in the catalog as the target of a gRPC client.
  ///
  ///     .http2NIOPosix(
  ///       target: try ConsulTarget("consul://127.0.0.1:8500/hello?healthy=true"), transportSecurity: .plaintext,
  ///       resolverRegistry: .withConsul)
  public struct ConsulTarget: ResolvableTarget, Sendable {
    fileprivate let service: String
    fileprivate let instances: Updates<[Consul.Instance]>
    fileprivate let serviceConfig: ServiceConfig

    /// `url` and `configuration` are those of `ServiceURL`. `serviceConfig` replaces the transport's; unless it says otherwise,
    /// calls are balanced round robin.
    public init(
      _ url: String, configuration: ClientConfiguration = ClientConfiguration(),
      serviceConfig: ServiceConfig = ServiceConfig(),
      onFailure: @escaping @Sendable (any Error) -> Void = { _ in }
    ) throws(ClientError) {
      let url = try ServiceURL(url, configuration: configuration)
      var config = serviceConfig
      if config.loadBalancingConfig.isEmpty { config.loadBalancingConfig = [.roundRobin] }
      service = url.service
      self.serviceConfig = config
      instances = url.instances(try ConsulClient(url.configuration), onFailure: onFailure)
    }
  }

  /// Resolves a ``ConsulTarget`` and pushes each change.
  public struct ConsulResolver: NameResolverFactory {
    public init() {}

    public func resolver(for target: ConsulTarget) -> NameResolver {
      let results = target.instances.map { instances in
        var endpoints: [Endpoint] = []
        for instance in instances { endpoints += await Self.endpoints(of: instance) }
        return NameResolutionResult(endpoints: endpoints, serviceConfig: .success(target.serviceConfig))
      }
      return NameResolver(names: RPCAsyncSequence(wrapping: results), updateMode: .push, authority: target.service)
    }

    /// An instance may be registered with a host name. One that does not resolve is left out.
    private static func endpoints(of instance: Consul.Instance) async -> [Endpoint] {
      let host = instance.host
      let port = instance.port
      guard IPAddress(host) == nil else {
        return [
          Endpoint(addresses: [host.contains(":") ? .ipv6(host: host, port: port) : .ipv4(host: host, port: port)])
        ]
      }
      var lookup = NameResolvers.DNS().resolver(for: .dns(host: host, port: port)).names.makeAsyncIterator()
      return (try? await lookup.next())?.endpoints ?? []
    }
  }

  extension NameResolverRegistry {
    /// The default resolvers and ``ConsulResolver``.
    public static var withConsul: Self {
      var registry = defaults
      registry.registerFactory(ConsulResolver())
      return registry
    }
  }
#else
  @available(*, unavailable, message: "add \"GRPC\" to the traits of the proconsul package")
  public struct ConsulTarget {}
#endif
