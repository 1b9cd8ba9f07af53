import ConsulClient
import Model
import ProconsulAgentConfiguration
import ProconsulDataPlane
import ProconsulHTTPAPI
import ProconsulWebUI

extension UISettings {
  private static let embedded: [String: Asset] = (0..<webui_asset_count()).reduce(into: [:]) { assets, index in
    assets[String(cString: webui_asset_at(index).name)] = Asset { isCompressed in
      let asset = webui_asset_at(index)
      if isCompressed { return UnsafeRawBufferPointer(start: asset.gzip, count: asset.gzip_size) }
      return UnsafeRawBufferPointer(start: asset.plain, count: asset.plain_size)
    }
  }

  private static let sidecarReader: TrafficTap.Reader = { host, port, identity, onLine in
    do {
      try await Tap.follow(host: host, port: port, as: identity) { onLine($0?.json ?? "") }
      return "it has closed the tap"
    } catch {
      return plainReason(of: error)
    }
  }

  init(_ settings: RuntimeConfiguration.UserInterface) {
    self.init()
    assets = Self.embedded
    metricsProvider = settings.metricsProvider
    serviceDashboard = settings.dashboardURLTemplates["service"] ?? ""
    if settings.enabled { tap = TrafficTap(Self.sidecarReader) }
    let proxy = settings.metricsProxy
    if !proxy.baseURL.isEmpty, settings.enabled || !settings.directory.isEmpty {
      metricsProxy = MetricsProxy(
        baseURL: proxy.baseURL, allowedPaths: proxy.pathAllowlist,
        headers: proxy.addHeaders.map { ($0.name, $0.value) },
        transport: OutboundClient.shared)
    }
  }
}
