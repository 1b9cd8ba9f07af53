# The values of HashiCorp's chart work too, such as server.affinity and ui.service. rules.yaml lists every value, and
# docs/reference/kubernetes.md explains them. hashicorp-defaults.yaml has the defaults of that chart.

# The image for the servers, the controller and the sidecars. It is built from packaging/docker/Dockerfile.
image: proconsul:0.6.0
imagePullPolicy: IfNotPresent
# Pull secrets for the pods that this chart creates. Your own pods with a sidecar need their own pull secrets.
imagePullSecrets: []

datacenter: dc1
domain: consul
# Distinguishes this Kubernetes cluster's service instances and config entries from those of other clusters in the same
# datacenter.
clusterName: default
logLevel: info
# The prefix for the names of auth methods, policies and cluster roles. It is also part of node names. The default is
# "consul", or the clusterName if you use external servers.
prefix: ""

# Choose these security settings before the first installation.
acls: true
tls: true
gossipEncryption: true
# Whether the servers are allowed to create their Secrets. See docs/reference/kubernetes.md.
createSecrets: true
# Set these to use Secrets with non-default names, or the Secrets for external servers. Each takes secretName and
# secretKey.
secrets:
  caCert: {}
  caKey: {}
  gossipKey: {}
  token: {}
# The admin partition of this cluster. A partition other than "default" requires external servers.
partition: ""
# Maps each Kubernetes namespace to its own Proconsul namespace. See docs/reference/kubernetes.md.
mirrorNamespaces:
  enabled: false
  prefix: ""

server:
  replicas: 3
  storage: 10Gi
  # Leave empty to use the cluster's default storage class.
  storageClass: ""
  # If true, each server must run on a different node. If false, separate nodes are preferred but not required.
  separateNodes: false
  certificateLifetime: 8760h
  caLifetime: 87600h
  # The addresses of servers in an existing datacenter. The chart's servers join them instead of starting a new
  # datacenter.
  join: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  # Additional agent configuration. See docs/reference/configuration.md.
  config: {}

# Uses servers outside this cluster instead of installing servers. See docs/guides/kubernetes.md.
externalServers:
  enabled: false
  # The servers' IP addresses or DNS names, or a single cloud query that finds them.
  hosts: []
  # The port of the servers' HTTP API. Despite its name, this value also applies when TLS is off.
  httpsPort: 8501
  # The name that the servers' certificates must be valid for. The default is server.DATACENTER.DOMAIN.
  tlsServerName: ""
  useSystemRoots: false
  # The URL at which the servers reach this cluster's API server.
  k8sAuthMethodHost: ""
  # Runs client agents in this cluster to configure its proxies. Required if the external servers run Consul.
  agents:
    enabled: false
    replicas: 2
    autoEncrypt: false
    resources:
      requests: {cpu: 50m, memory: 128Mi}
    config: {}

# Whether you can manage config entries as Kubernetes custom resources.
customResources: true

controller:
  replicas: 2
  certificateLifetime: 720h
  resources:
    requests: {cpu: 50m, memory: 64Mi}
  nodeSelector: {}
  tolerations: []

sidecar:
  # The Kubernetes namespaces whose pods are allowed to join the mesh. Leave empty to allow all namespaces. A service
  # account in any of these namespaces can act as the service that has the same name.
  namespaces: []
  # The injection webhook is called only for pods in the namespaces that match this selector.
  namespaceSelector: {}
  # The default for pods that do not have the transparent-proxy annotation.
  transparentProxy: true
  resources:
    requests: {cpu: 10m, memory: 32Mi}

syncCatalog:
  # If you enable this, anyone who can create a Service can add instances outside the mesh to any service in the
  # catalog.
  enabled: false
  toConsul: true
  # Creates a Kubernetes Service in the release's namespace for each service in the catalog.
  toK8S: false
  k8sPrefix: ""
  # Whether to sync Services that do not have the service-sync annotation.
  default: true
  addK8SNamespaceSuffix: true

meshGateway:
  enabled: false
  replicas: 1
  consulServiceName: mesh-gateway
  # The address at which other networks reach the gateway. The source is Service (its Service's address) or Static.
  wanAddress: {source: Service, static: "", port: 443}
  service: {type: LoadBalancer, port: 443, annotations: {}}
  resources:
    requests: {cpu: 50m, memory: 64Mi}

terminatingGateways:
  enabled: false
  defaults:
    replicas: 1
    # Each volume has a type (secret or configMap) and a name. It is mounted at /consul/userconfig/NAME.
    extraVolumes: []
    resources:
      requests: {cpu: 50m, memory: 64Mi}
  # Each gateway can override the defaults above.
  gateways: [{name: terminating-gateway}]

# Support for the Gateway, HTTPRoute and TCPRoute resources. If you enable it, the controller is allowed to create
# Deployments and read Secrets in every namespace.
gatewayAPI:
  enabled: false
  className: consul
  # Allows routes to Services whose pods have no sidecar. Gateways reach those pods without mutual TLS or intentions.
  backendsWithoutSidecar: false
  serviceType: LoadBalancer
  replicas: 1
  resources:
    requests: {cpu: 50m, memory: 64Mi}

# Support for the PeeringAcceptor and PeeringDialer resources. If you enable it, the controller is allowed to read and
# write all Secrets in the release's namespace.
peering:
  enabled: false

# Scheduled snapshots. See docs/operating/backups.md.
backups:
  enabled: false
  schedule: "0 * * * *"
  # The content of a snapshot_agent block.
  config: {}
  # A Secret that holds a file with a snapshot_agent block. All keys of the Secret are mounted in /consul/backup-secret.
  configSecret: {}
  # The name of a PersistentVolumeClaim in which to save the snapshots.
  volumeClaim: ""
  # Use these to give the backup pods a workload identity.
  serviceAccountAnnotations: {}
  podLabels: {}
  env: []
  resources:
    requests: {cpu: 50m, memory: 64Mi}
