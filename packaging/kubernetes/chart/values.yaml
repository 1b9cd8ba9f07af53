# The image of servers, controller and sidecars: packaging/docker/Dockerfile.
image: proconsul:0.4.0
imagePullPolicy: IfNotPresent
# For the pods of this chart. Pods with a sidecar need their own.
imagePullSecrets: []

datacenter: dc1
domain: consul
# Tells this cluster's instances and config entries from those of others in the datacenter.
clusterName: default
logLevel: info

# Decide on these before the first installation.
acls: true
tls: true
gossipEncryption: true
# Whether the servers may create their Secrets: docs/reference/kubernetes.md.
createSecrets: true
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
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  # Further options of the agent: docs/reference/configuration.md.
  config: {}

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
  # For pods without the annotation transparent-proxy.
  transparentProxy: true
  resources:
    requests: {cpu: 10m, memory: 32Mi}

syncCatalog:
  # Whoever may create a Service can then add instances outside the mesh to any name in the catalog.
  enabled: false
  # Also Services without the annotation service-sync.
  default: true
  addK8SNamespaceSuffix: true
