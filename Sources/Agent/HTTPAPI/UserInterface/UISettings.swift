import ProconsulHTTPServer
import ProconsulKernel
package import ProconsulRoutes

/// The built-in web interface, and what `ui_config` says about it.
package struct UISettings: Sendable {
  /// A file embedded in the binary.
  package struct Asset: Sendable {
    let bytes: @Sendable (_ isCompressed: Bool) -> UnsafeRawBufferPointer

    /// - Parameter bytes: the content, plain or in gzip. It is never freed.
    package init(bytes: @escaping @Sendable (_ isCompressed: Bool) -> UnsafeRawBufferPointer) { self.bytes = bytes }
  }

  /// By file name; empty in a binary that was built without the interface.
  package var assets: [String: Asset] = [:]
  package var metricsProvider = ""
  package var metricsProxy: MetricsProxy?
  package var tap: TrafficTap?
  /// The link to a service's dashboard, with `{{Service.Name}}` and `{{Datacenter}}` in it.
  package var serviceDashboard = ""

  package init() {}
}

extension HTTPSettings {
  package var ui: UISettings {
    get { components[UISettings.self] ?? UISettings() }
    set { components[UISettings.self] = newValue }
  }
}

extension Endpoints {
  /// The web interface: the operator's own (`ui_config.dir`), or the built-in one.
  static func userInterface(_ settings: HTTPSettings) -> [Endpoint] {
    let serve: Route.Handler
    if let directory = settings.uiDirectory {
      serve = UserInterfaceFiles(directory: directory).serve
    } else if settings.uiEnabled {
      serve = BuiltInInterface.serve
    } else {
      return []
    }
    return [
      Endpoint(
        settings.uiPath, .outsideAPI,
        Route(.get, .open, in: .datacenter, serve, doc: .init("Serves the web interface.")),
        Route(.head, .open, in: .datacenter, serve, doc: .init("Serves the web interface.")))
    ]
  }
}
