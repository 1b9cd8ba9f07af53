import ProconsulKernel

// Besides those that can be cached, these are what discovery and the web interface ask while no server answers.

extension CatalogNodes: KeptQuery {}
extension CatalogNodeServiceList: KeptQuery {}
extension CatalogByAddress: KeptQuery {}
extension HealthServiceChecks: KeptQuery {}
extension HealthNodeChecks: KeptQuery {}
extension HealthChecksInState: KeptQuery {}
extension HealthOfServices: KeptQuery {}
extension HealthProblems: KeptQuery {}
extension NodeDetailsList: KeptQuery {}
extension NodeDetailsQuery: KeptQuery {}
extension VirtualIPForService: KeptQuery {}
