// Prints a setting whenever it changes: consul kv put web/http/timeout 30
import Configuration
import ConsulClient
import ConsulConfiguration
import Foundation

let client = try ConsulClient(ClientConfiguration(environment: ProcessInfo.processInfo.environment))

let config = ConfigReader(provider: try await ConsulProvider(client, prefix: "web"))
try await config.watchInt(forKey: "http.timeout", default: 60) { timeouts in
  for await timeout in timeouts { print("timeout:", timeout) }
}
