// Is in the catalog as "web" until it is interrupted.
import ConsulClient
import ConsulLifecycle
import Foundation
import Logging
import ServiceLifecycle

let client = try ConsulClient(ClientConfiguration(environment: ProcessInfo.processInfo.environment))
let logger = Logger(label: "web")

let registration = ServiceRegistration(client, .init(name: "web", port: 8080), ttl: .seconds(3))
let group = ServiceGroup(services: [registration], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger)
try await group.run()
