// Authorities: the CA providers that keep the mesh's keys outside the cluster, in Vault or in AWS Private CA.
//
// It knows their HTTP APIs and how to log in to them. `CAManager` decides what is signed and when, and the agent supplies the
// connections.
//
//     CAManager ─▶ CAProvider ─┬─ VaultProvider ─▶ VaultSession ─▶ VaultAPI ─┬─▶ ProviderTransport
//                              └─ PrivateCAProvider ─▶ PrivateCAAPI ─────────┘

package import Model
package import ProconsulCA
import ProconsulKernel
import ProconsulMeshRules
package import ProconsulOutbound

/// Creates the providers `vault` and `aws-pca`.
package struct ExternalAuthorities: ExternalCAProviders {
  private let machine: Machine
  private let ownConfig: DynamicMap

  /// - Parameters:
  ///   - ownConfig: `connect.ca_config` of this server.
  ///   - variables: the server's environment variables.
  ///   - transport: sends requests to Vault, cloud APIs and metadata services.
  package init(
    ownConfig: DynamicMap, variables: [String: String], transport: any ProviderTransport
  ) {
    machine = Machine(variables: variables, transport: transport)
    self.ownConfig = ownConfig
  }

  package func make(_ context: CAProviderContext) throws -> any CAProvider {
    let config = context.configuration.config
    do throws(CAOptionError) {
      guard context.configuration.provider == CAProviderKind.vault.rawValue else {
        return PrivateCAProvider(try PrivateCAOptions(config), context, api: PrivateCAAPI(machine))
      }
      let options = try VaultOptions(config, isPrimary: context.isPrimary)
      let api = try VaultAPI(options, on: machine, secrets: VaultSecrets.all(in: config))
      let login = VaultLogin(machine: machine, files: CredentialFiles(named: ownFiles(sentTo: options.address)))
      return VaultProvider(options, context, session: VaultSession(api, options, login: login))
    } catch {
      throw ServerError.rejected("invalid CA configuration: \(error)")
    }
  }

  /// The files that this server's own configuration sends to that Vault.
  private func ownFiles(sentTo address: String) -> [String] {
    guard let own = try? VaultOptions(ownConfig, isPrimary: false), own.address == address,
      case .login(let method) = own.credentials
    else { return [] }
    return method.files
  }
}
