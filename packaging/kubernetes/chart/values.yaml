# The values of HashiCorp's chart work too, such as server.affinity and ui.service. rules.yaml lists every value, and
# docs/reference/kubernetes-values.md explains them.

# The image of servers, controller and sidecars: packaging/docker/Dockerfile.
image: proconsul:0.4.3
imagePullPolicy: IfNotPresent
# For the pods of this chart. Pods with a sidecar need their own.
imagePullSecrets: []

datacenter: dc1
domain: consul
# Tells this cluster's instances and config entries from those of others in the datacenter.
clusterName: default
logLevel: info
# Begins the names of auth methods, policies and cluster roles, and is part of those of nodes. By default "consul", and with
# external servers the clusterName.
prefix: ""

# Decide on these before the first installation.
acls: true
tls: true
gossipEncryption: true
# Whether the servers may create their Secrets: docs/reference/kubernetes.md.
createSecrets: true
# Secrets with other names than usual, or those of external servers. Each has secretName and secretKey.
secrets:
  caCert: {}
  caKey: {}
  gossipKey: {}
  token: {}
# The admin partition of this cluster. Any but "default" needs external servers.
partition: ""
# Gives each Kubernetes namespace a namespace at the servers: docs/reference/kubernetes.md.
mirrorNamespaces:
  enabled: false
  prefix: ""

server:
  replicas: 3
  storage: 10Gi
  # Empty for the cluster's default.
  storageClass: ""
  # Requires a node for each server. With false, that is only preferred.
  separateNodes: false
  certificateLifetime: 8760h
  caLifetime: 87600h
  # Servers of an existing datacenter, which these join instead of starting a new one.
  join: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  # Further options of the agent: docs/reference/configuration.md.
  config: {}

# Instead of servers of its own: docs/guides/kubernetes-fleet.md.
externalServers:
  enabled: false
  # Addresses, names, or one cloud query.
  hosts: []
  # Of their HTTP API, also without TLS.
  httpsPort: 8501
  # By default server.DATACENTER.DOMAIN.
  tlsServerName: ""
  useSystemRoots: false
  # The URL at which the servers reach this cluster's API server.
  k8sAuthMethodHost: ""
  # Client agents in this cluster, which configure its proxies. Servers of Consul need them.
  agents:
    enabled: false
    replicas: 2
    autoEncrypt: false
    resources:
      requests: {cpu: 50m, memory: 128Mi}
    config: {}

# Whether config entries come from custom resources.
customResources: true

controller:
  replicas: 2
  certificateLifetime: 720h
  resources:
    requests: {cpu: 50m, memory: 64Mi}
  nodeSelector: {}
  tolerations: []

sidecar:
  # The namespaces whose pods may join the mesh; empty for all. A service account owns its name in each of them.
  namespaces: []
  # The webhook sees only the pods of these namespaces.
  namespaceSelector: {}
  # For pods without the annotation transparent-proxy.
  transparentProxy: true
  resources:
    requests: {cpu: 10m, memory: 32Mi}

syncCatalog:
  # Whoever may create a Service can then add instances outside the mesh to any name in the catalog.
  enabled: false
  toConsul: true
  # Makes Services for the services of the catalog, in the namespace of the release.
  toK8S: false
  k8sPrefix: ""
  # Also Services without the annotation service-sync.
  default: true
  addK8SNamespaceSuffix: true

meshGateway:
  enabled: false
  replicas: 1
  consulServiceName: mesh-gateway
  # Where other networks reach it: at its Service, or at a Static address.
  wanAddress: {source: Service, static: "", port: 443}
  service: {type: LoadBalancer, port: 443, annotations: {}}
  resources:
    requests: {cpu: 50m, memory: 64Mi}

terminatingGateways:
  enabled: false
  defaults:
    replicas: 1
    # Each has a type, secret or configMap, and a name. It is mounted at /consul/userconfig/NAME.
    extraVolumes: []
    resources:
      requests: {cpu: 50m, memory: 64Mi}
  # Each may replace the defaults.
  gateways: [{name: terminating-gateway}]

# Gateway, HTTPRoute and TCPRoute. The controller may then create Deployments and read Secrets in every namespace.
gatewayAPI:
  enabled: false
  className: consul
  # Lets routes lead to Services whose pods have no sidecar. Gateways reach those pods without mutual TLS or intentions.
  backendsWithoutSidecar: false
  serviceType: LoadBalancer
  replicas: 1
  resources:
    requests: {cpu: 50m, memory: 64Mi}

# PeeringAcceptor and PeeringDialer. The controller may then use all Secrets of the release's namespace.
peering:
  enabled: false

# docs/operating/backups.md
backups:
  enabled: false
  schedule: "0 * * * *"
  # The content of a snapshot_agent block.
  config: {}
  # A file with such a block. All keys of the Secret are in /consul/backup-secret.
  configSecret: {}
  # A PersistentVolumeClaim to save to.
  volumeClaim: ""
  # For workload identities.
  serviceAccountAnnotations: {}
  podLabels: {}
  env: []
  resources:
    requests: {cpu: 50m, memory: 64Mi}
