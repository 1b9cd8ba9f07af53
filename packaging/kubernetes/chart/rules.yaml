# Every value that the chart knows, its own and those of HashiCorp's chart: docs/reference/kubernetes.md.
# templates/_rules.tpl applies this table. A map is a block of values, and a list holds the rule for its elements.
# The key "*" stands for all other keys of a block. A rule has one of these forms:
#
#   TYPE [default VALUE] [as PATH]   The value is honoured. With `as`, it is another name for the value at PATH.
#   ignored REASON [unless VALUE]    The value causes a note, unless it is empty or is VALUE, HashiCorp's default.
#   refused REASON [unless VALUE]    The value stops the installation, with the same exceptions.
#   unused                           The value belongs to a feature whose switch has one of the two rules above.
#
# A TYPE is one of `types`, or a list of choices such as A|B. The defaults of values that values.yaml lacks are here,
# because `helm upgrade --reuse-values` does not read a newer values.yaml. Those that the templates cannot do without are
# repeated here, because Helm drops a default when a file has its key, or its block, without a value.

types:
  bool: true or false
  switch: true, false, or "-" to follow global.enabled
  text: a string
  name: a name of lower-case letters, digits and dashes
  number: a number
  count: a whole number of at least 1
  share: a number of pods or a percentage
  port: a port from 1 to 65535
  texts: a string or a list of strings
  list: a list, or a string with one in YAML
  map: a map, or a string with one in YAML or JSON
  labels: a map of strings, or a string with one in YAML
  resources: a map with requests and limits

# What Kubernetes or the pods require of a value that is in use. templates/_starting.tpl applies these.
forms:
  address: {pattern: '[\d.]+|[\da-fA-F:.]*:[\da-fA-F:.]*', name: an IP address}
  clusterIP: {pattern: 'None|[\d.]+|[\da-fA-F:.]*:[\da-fA-F:.]*', name: an IP address or None}
  datacenter: {pattern: '[\w-]+', name: 'a name of letters, digits, dashes and underscores'}
  dnsPolicy: {pattern: 'ClusterFirst(WithHostNet)?|Default', name: 'one of ClusterFirst, ClusterFirstWithHostNet and Default'}
  duration: {pattern: '0|(\d*\.?\d+(ns|us|µs|ms|s|m|h))+', name: 'a duration such as 90s, 15m or 48h'}
  gateway: {pattern: '.{0,54}[^-]', name: a name of at most 55 characters that ends with a letter or digit}
  host: {pattern: '(\*\.)?([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)*([a-z0-9][a-z0-9-]*)?[a-z]([a-z0-9-]*[a-z0-9])?', name: a DNS name in lower case}
  image: {pattern: '[\w.:/@\[\]-]+', name: the name of an image}
  key: {pattern: '[\w.-]+', name: 'a key of letters, digits, dashes, underscores and dots'}
  labels:
    pattern: '([a-z0-9.-]+/)?[^\W_]([\w.-]{0,61}[^\W_])?: ([^\W_]([\w.-]{0,61}[^\W_])?)?'
    name: a label, whose name and value have at most 63 letters, digits, dashes, underscores and dots
  logLevel: {pattern: '(?i)trace|debug|info|warn|err|error', name: 'one of trace, debug, info, warn and error'}
  metaKey: {pattern: '[\w-]+', name: 'a key of letters, digits, dashes and underscores'}
  mode: {pattern: '[0-7]+', name: 'an octal mode. Put it in quotes, as in "0600"'}
  object: {pattern: '[a-z0-9]([a-z0-9.-]*[a-z0-9])?', name: 'a name of lower-case letters, digits, dashes and dots'}
  path: {pattern: '/.*', name: a path that begins with a slash}
  prefix: {pattern: '.{0,52}[^-]', name: a name of at most 53 characters that ends with a letter or digit}
  quantity: {pattern: '\s*\+?(\d+\.?\d*|\.\d+)([numkMGTPE]|[KMGTPE]i|[eE][+-]?\d+)?\s*', name: 'a quantity of Kubernetes, such as 100m, 256Mi or 10Gi'}
  recursor: {pattern: '[\w.:/%\[\]-]+|.*\{\{.*', name: the address of one DNS server}
  schedule: {pattern: '@\w+|@every \S+|\s*\S+(\s+\S+){4}\s*', name: 'a schedule of cron with five fields, such as "0 * * * *"'}
  share: {pattern: '[^%]+|(100|\d?\d)%', name: a number of pods or a percentage of at most 100}
  url: {pattern: '(?is)https?://.+', name: 'a URL that begins with http:// or https://'}
  whole: {pattern: '\d+', name: a whole number of at least 0}
  writable: {pattern: '/(consul/data|tmp|dev|proc)/.+', name: 'a file that the servers can write. Choose one in /consul/data or /tmp, or /dev/stdout'}

# The forms of values that several components have.
podForms:
  className: object
  dnsPolicy: dnsPolicy
  image: image
  priorityClassName: object
  storageClass: object
  terminationGracePeriodSeconds: whole
  updatePartition: whole
  volumeClaim: object

reasons:
  aclSwitch: The switch for ACLs is global.acls.manageSystemACLs.
  ai: Proconsul has no gateways or sidecars for AI. Remove this value.
  authMethod: The chart creates its auth method, and names it after the value prefix. Remove this value.
  backupExtras: Backups run in pods of their own. Put variables into backups.env, and files into the Secret of server.snapshotAgent.configSecret.
  bindingRule: The binding rule for pods is fixed. Limit the mesh with connectInject.k8sAllowNamespaces or .k8sDenyNamespaces.
  clientBackups: Backups are made of the servers. Move these settings to server.snapshotAgent.
  cloud: Proconsul cannot be linked to HashiCorp's cloud. Remove this value.
  cni: There is no CNI plugin. Remove this value if pods may have an init container with NET_ADMIN. If they may not, also set connectInject.transparentProxy.defaultEnabled to false.
  collector: There is no telemetry collector. Set global.metrics.enabled, and have your own collector scrape the pods.
  condition: It has an effect only as the condition of a dependency in a parent chart. Remove this value, or add that condition.
  controller: The controller does this work, and connectInject has the settings of its pods.
  credentials: Terminating gateways do not add credentials to requests. Remove this value.
  datadog: The chart does not set up Datadog. Set telemetry.dogstatsd_addr in server.extraConfig, and its checks in server.annotations.
  definitions: The chart never installs the definitions of the Gateway API. Apply them yourself if you use Gateways.
  dnsProxy: There is no DNS proxy. Have CoreDNS forward to the Service consul-dns instead.
  dnsRedirection: Pods keep the cluster's DNS. To resolve .consul names, have CoreDNS forward them to the Service consul-dns.
  dualStack: Pods are registered with their first address only. Remove this value.
  envoy: Sidecars and gateways run the built-in proxy, which has no such setting.
  experiments: Proconsul does not have Consul's experiments. Remove this value.
  fixedPort: The gateway's container always listens on port 8443, and its Service leads there.
  gatewayMetadata: Annotations for the Service and the pods of a Gateway belong in its spec.infrastructure.
  gatewayAnnotations: Annotations are not copied, and a load balancer could become public without them. Move them to spec.infrastructure.annotations of each Gateway, and remove this value.
  gatewayPlacement: The pods of Gateways cannot be assigned to nodes. Remove this value.
  gatewayPorts: A Gateway is reached through its Service only, and opens no port of its own on the node.
  gatewayScale: Every Gateway has as many pods as deployment.defaultInstances says.
  headless: The Service consul-server is always headless. Use server.exposeService or ui.service to reach the servers from outside.
  hostData: Client agents keep their data in their pods. Remove this value if your services register again after an agent's restart.
  hostNetwork: The chart's pods do not use the network of their node. Remove this value, and reach them through their Service or host ports.
  image: The controller, sidecars and gateways all run Proconsul's one image, which global.image names.
  initContainers: The chart's pods take no further init containers. Remove this value, or use extraContainers.
  license: Proconsul needs no license.
  lifecycle: A native sidecar starts before the pod's containers and ends after them, so it needs no such setting.
  logLevel: This component has no log level of its own.
  merging: The sidecar serves only its own metrics. Have Prometheus scrape your application separately, at a port that is excluded from redirection.
  missingPart: It configures a job, container or step of HashiCorp's chart that this chart does not need.
  multiport: A pod can always register several named ports, and the chart changes no workloads.
  name: The names of the chart's objects always begin with consul-, as in consul-server and consul-ui. Update whatever refers to them.
  namespace: Services go into the namespace default, or into mirrored ones. Remove this value, or set connectInject.consulNamespaces.mirroringK8S.
  nodeMeta: The nodes of pods get no further metadata. Use the annotation service-meta-KEY on the pods.
  openshift: The chart sets fixed user IDs and has no SecurityContextConstraints. Grant its pods a constraint that allows that, and remove this value.
  ownToken: The chart creates the tokens and the auth method itself. Remove this value, and give it a management token in global.acls.bootstrapToken.
  podSecurity: Kubernetes no longer has PodSecurityPolicies. Label the namespace for Pod Security Admission instead.
  probes: The chart's pods have fixed probes.
  profiling: Proconsul does not have the profiling endpoints of Go.
  prometheus: The chart installs no Prometheus for demonstrations. Install one yourself, and point ui.metrics.baseURL to it.
  registry: Proconsul cannot be linked to a global registry.
  scrapePath: Sidecars serve their metrics at /metrics, and their pods' annotations say so.
  serverCert: Each server gets a certificate that renews itself. Remove this value, and name your CA in global.tls.caCert and .caKey.
  serverLink: Pods use only the HTTP API at externalServers.hosts.
  shared: This chart does not know this value, and assumes that it is meant for another chart. Check its spelling.
  syncAddress: The addresses of synced Services cannot be chosen. Remove this value if those in docs/reference/kubernetes.md suit you.
  syncCleanup: Uninstalling leaves synced Services in the catalog. Turn syncCatalog off first, and the controller removes them.
  syncMetrics: The controller has no metrics about syncing. It logs each change.
  syncNode: Synced Services are on the node k8s-sync. Remove this value, and set prefix to keep several clusters apart.
  trustedCAs: Pods trust the CAs of their image. Add yours to the image, and remove this value.
  vault: Secrets are not read from Vault. Copy them into Secrets of Kubernetes, name those in the same values, and remove this one.
  wanAddress: The address is that of the gateway's Service, which is the node's for the type NodePort. Use meshGateway.wanAddress.source to change it.
  webhookCert: The controller issues and renews the certificate of its webhook itself.

# Parts that several blocks share.
shared:
  - &serviceType ClusterIP|NodePort|LoadBalancer
  - &secret {secretName: text, secretKey: text}
  - &volumes [{type: secret|configMap, name: text, items: list, load: bool}]
  - &budget {enabled: bool, maxUnavailable: share, minAvailable: share}
  - &service {type: *serviceType, annotations: labels, additionalSpec: map}
  - &pod
    resources: resources
    nodeSelector: labels
    tolerations: list
    affinity: map
    topologySpreadConstraints: list
    priorityClassName: text
    annotations: labels
    extraLabels: labels
    serviceAccount: {annotations: labels}
  - &agent
    <<: *pod
    image: text
    logLevel: text
    join: texts
    config: map
    extraConfig: map
    extraVolumes: *volumes
    extraContainers: list
    extraInitContainers: refused initContainers
    extraEnvironmentVars: labels
    securityContext: map
  - &gateway
    <<: *pod
    replicas: count
    logLevel: ignored logLevel
    initCopyConsulContainer: ignored missingPart
    initServiceInitContainer: ignored missingPart
  - &terminatingGateway
    <<: *gateway
    extraVolumes: *volumes
    credentialInjection: {enabled: refused credentials, "*": unused}
    consulNamespace: refused namespace unless default
  - &ingressGateway
    <<: *gateway
    service: {<<: *service, ports: [{port: port, nodePort: port}]}
    terminationGracePeriodSeconds: number
    consulNamespace: refused namespace unless default
  - &gatewayClass
    enabled: ignored missingPart unless true
    serviceType: ClusterIP|NodePort|LoadBalancer as gatewayAPI.serviceType
    resources: resources as gatewayAPI.resources
    deployment:
      defaultInstances: count as gatewayAPI.replicas
      minInstances: ignored gatewayScale unless 1
      maxInstances: ignored gatewayScale unless 1
    scaling: ignored gatewayScale
    probes: ignored probes
    nodeSelector: refused gatewayPlacement
    tolerations: refused gatewayPlacement
    copyAnnotations: refused gatewayAnnotations
    metrics: ignored gatewayMetadata
    useHostPorts: ignored gatewayPorts
    mapPrivilegedContainerPorts: ignored missingPart
    resourceJob: ignored missingPart
    openshiftSCCName: unused

values:
  image: text
  imagePullPolicy: Always|IfNotPresent|Never default IfNotPresent
  imagePullSecrets: list
  datacenter: text default dc1
  domain: text default consul
  clusterName: text default default
  logLevel: text default info
  prefix: name
  acls: bool default true
  tls: bool default true
  gossipEncryption: bool default true
  createSecrets: bool
  secrets: {caCert: *secret, caKey: *secret, gossipKey: *secret, token: *secret}
  partition: text default ""
  mirrorNamespaces: {enabled: bool, prefix: 'name default ""'}
  customResources: bool default false
  peering: {enabled: bool default false}
  sidecar: {namespaces: texts, namespaceSelector: map, transparentProxy: bool default true, resources: "resources default {}"}
  # The usual condition by which a parent chart includes this one.
  enabled: refused condition unless true
  fullnameOverride: ignored name unless consul
  nameOverride: ignored name unless consul

  gatewayAPI:
    enabled: bool
    className: text default consul
    backendsWithoutSidecar: bool
    serviceType: &loadBalancer ClusterIP|NodePort|LoadBalancer default LoadBalancer
    replicas: count default 1
    resources: resources default {}

  backups:
    enabled: bool
    schedule: text default "@hourly"
    config: map default {}
    configSecret: *secret
    volumeClaim: text
    serviceAccountAnnotations: labels
    podLabels: labels
    env: list
    resources: resources

  controller:
    <<: *pod
    enabled: bool
    replicas: count default 2
    certificateLifetime: text default 720h
    logLevel: text
    disruptionBudget: *budget
    aclToken: refused ownToken

  global:
    # Helm hands the global values of a parent chart to every chart in it.
    "*": ignored shared
    enabled: bool
    name: ignored name unless consul
    image: text as image
    imagePullPolicy: Always|IfNotPresent|Never as imagePullPolicy
    imagePullSecrets: list as imagePullSecrets
    imageK8S: ignored image
    imageEnvoy: ignored image
    imageConsulDataplane: ignored image
    datacenter: text as datacenter
    domain: text as domain
    logLevel: text as logLevel
    logJSON: bool
    recursors: texts
    extraLabels: labels
    peering: {enabled: bool as peering.enabled}
    enableConsulNamespaces: bool
    adminPartitions: {enabled: bool, name: text default default, service: ignored headless}
    gossipEncryption:
      enabled: bool
      autoGenerate: bool
      secretName: text as secrets.gossipKey.secretName
      secretKey: text as secrets.gossipKey.secretKey
      logLevel: ignored missingPart
    tls:
      enabled: bool as tls
      enableAutoEncrypt: bool as externalServers.agents.autoEncrypt
      verify: bool default true
      httpsOnly: bool default true
      serverAdditionalDNSSANs: texts
      serverAdditionalIPSANs: texts
      caCert: {secretName: text as secrets.caCert.secretName, secretKey: text as secrets.caCert.secretKey}
      caKey: {secretName: text as secrets.caKey.secretName, secretKey: text as secrets.caKey.secretKey}
      logLevel: ignored missingPart
      annotations: ignored missingPart
    bootstrapACLs: bool
    acls:
      enabled: ignored aclSwitch
      manageSystemACLs: bool as acls
      bootstrapToken: {secretName: text as secrets.token.secretName, secretKey: text as secrets.token.secretKey}
      createReplicationToken: bool
      replicationToken: *secret
      partitionToken: refused ownToken
      authMethod: {name: refused authMethod, create: refused authMethod unless true}
      logLevel: ignored missingPart
      resources: ignored missingPart
      tolerations: ignored missingPart
      nodeSelector: ignored missingPart
      annotations: ignored missingPart
    federation:
      enabled: bool
      createFederationSecret: bool
      primaryDatacenter: text
      primaryGateways: texts
      k8sAuthMethodHost: ignored missingPart
      logLevel: ignored missingPart
      resources: ignored missingPart
    metrics:
      enabled: bool
      enableAgentMetrics: bool
      enableGatewayMetrics: bool default true
      enableHostMetrics: bool default false
      disableAgentHostName: bool default false
      agentMetricsRetentionTime: text default 1m
      prefixFilter: {allowList: texts, blockList: texts}
      enableTelemetryCollector: refused collector
      datadog: {enabled: refused datadog, "*": unused}
    secretsBackend: {vault: {enabled: refused vault, "*": unused}}
    cloud: {enabled: refused cloud, "*": unused}
    openshift: {enabled: refused openshift, "*": unused}
    globalRegistry: {enabled: ignored registry, "*": unused}
    dualStack: refused dualStack
    trustedCAs: refused trustedCAs
    experiments: refused experiments
    enterpriseLicense: &license {secretName: ignored license, "*": unused}
    enablePodSecurityPolicies: ignored podSecurity
    argocd: ignored missingPart
    installK8sNetworkingCRDs: ignored definitions
    crds: ignored definitions
    generateManifests: ignored missingPart
    generateManifestsStorage: unused
    generateManifestsStorageClassName: unused
    imageApplyManifests: unused
    podSecurityContext: ignored missingPart
    consulAPITimeout: ignored missingPart unless 5s
    consulSidecarContainer: ignored missingPart
    lifecycleSidecarContainer: ignored missingPart

  server:
    <<: *agent
    enabled: bool
    replicas: count default 3
    bootstrapExpect: number
    storage: text default 10Gi
    storageClass: text
    persistentVolumeClaimRetentionPolicy: map
    separateNodes: bool
    certificateLifetime: text default 8760h
    caLifetime: text default 87600h
    connect: bool default true
    updatePartition: number
    disruptionBudget: *budget
    containerSecurityContext: {server: map, aclInit: ignored missingPart, tlsInit: ignored missingPart}
    service: {annotations: labels, type: ignored headless}
    exposeGossipAndRPCPorts: bool
    ports: {serflan: {port: port default 8301}}
    exposeService:
      enabled: bool
      type: *loadBalancer
      annotations: labels
      nodePort: {http: port, https: port, serf: port, rpc: port, grpc: port}
    enableAgentDebug: ignored profiling
    auditLogs: {enabled: bool, sinks: [{name: text, type: text, format: text, path: text, mode: text, delivery_guarantee: text, rotate_duration: text, rotate_bytes: number, rotate_max_files: number}]}
    limits:
      requestLimits: {mode: disabled|permissive|enforce|enforcing default disabled, readRate: number default -1, writeRate: number default -1}
    snapshotAgent:
      enabled: bool as backups.enabled
      interval: text
      configSecret: {secretName: text as backups.configSecret.secretName, secretKey: text as backups.configSecret.secretKey}
      resources: resources as backups.resources
      caCert: refused trustedCAs
      extraEnvironmentVars: refused backupExtras
      extraVolumes: refused backupExtras
    serverCert: refused serverCert
    enterpriseLicense: *license

  externalServers:
    enabled: bool default false
    hosts: texts
    httpsPort: port default 8501
    tlsServerName: text
    useSystemRoots: bool
    k8sAuthMethodHost: text
    grpcPort: ignored serverLink unless 8502
    skipServerWatch: ignored serverLink
    agents: {enabled: bool default false, replicas: count default 2, autoEncrypt: bool default false, resources: resources, config: "map default {}"}

  client:
    <<: *agent
    enabled: switch
    grpc: bool default true
    nodeMeta: labels
    exposeGossipPorts: bool
    dnsPolicy: text
    updateStrategy: map
    containerSecurityContext: {client: map, aclInit: ignored missingPart, tlsInit: ignored missingPart}
    aclInit: ignored missingPart
    livenessProbe: ignored probes
    readinessProbe: ignored probes
    hostNetwork: refused hostNetwork
    dataDirectoryHostPath: refused hostData
    snapshotAgent: {enabled: refused clientBackups, "*": unused}

  dns:
    <<: *service
    enabled: switch default -
    clusterIP: text
    enableRedirection: ignored dnsRedirection unless false
    proxy: {enabled: refused dnsProxy, "*": unused}

  ui:
    enabled: switch default -
    service:
      <<: *service
      enabled: bool default true
      port: {http: port default 80, https: port default 443}
      nodePort: {http: port, https: port}
    ingress:
      enabled: bool
      ingressClassName: text
      pathType: Prefix|Exact|ImplementationSpecific default Prefix
      hosts: [{host: text, paths: texts}]
      tls: list
      annotations: labels
    metrics: {enabled: bool, provider: text default prometheus, baseURL: "text default http://prometheus-server"}
    dashboardURLTemplates: {service: text}

  syncCatalog:
    enabled: switch default false
    default: bool default true
    toConsul: bool default true
    toK8S: bool
    k8sPrefix: text
    consulPrefix: text
    k8sTag: text
    addK8SNamespaceSuffix: bool default true
    k8sAllowNamespaces: texts default ["*"]
    k8sDenyNamespaces: texts
    k8sSourceNamespace: text
    syncClusterIPServices: bool default true
    consulNamespaces: {mirroringK8S: bool, mirroringK8SPrefix: name, consulDestinationNamespace: refused namespace unless default}
    consulNodeName: refused syncNode unless k8s-sync
    nodePortSyncType: refused syncAddress unless ExternalFirst
    syncLoadBalancerEndpoints: refused syncAddress
    ingress: {enabled: refused syncAddress, "*": unused}
    aclSyncToken: refused ownToken
    cleanupNodeOnRemoval: ignored syncCleanup
    metrics: {enabled: ignored syncMetrics, "*": unused}
    consulWriteInterval: ignored missingPart
    image: ignored image
    logLevel: ignored controller
    resources: ignored controller
    nodeSelector: ignored controller
    tolerations: ignored controller
    affinity: ignored controller
    priorityClassName: ignored controller
    annotations: ignored controller
    extraLabels: ignored controller
    serviceAccount: ignored controller

  connectInject:
    enabled: switch default true
    default: bool
    failurePolicy: Fail|Ignore default Fail
    namespaceSelector: map as sidecar.namespaceSelector
    k8sAllowNamespaces: texts as sidecar.namespaces
    k8sDenyNamespaces: texts
    replicas: count as controller.replicas
    logLevel: text as controller.logLevel
    resources: resources as controller.resources
    nodeSelector: labels as controller.nodeSelector
    tolerations: list as controller.tolerations
    affinity: map as controller.affinity
    topologySpreadConstraints: list as controller.topologySpreadConstraints
    priorityClassName: text as controller.priorityClassName
    annotations: labels as controller.annotations
    extraLabels: labels as controller.extraLabels
    serviceAccount: {annotations: labels as controller.serviceAccount.annotations}
    disruptionBudget:
      enabled: bool as controller.disruptionBudget.enabled
      maxUnavailable: share as controller.disruptionBudget.maxUnavailable
      minAvailable: share as controller.disruptionBudget.minAvailable
    transparentProxy: {defaultEnabled: bool as sidecar.transparentProxy, defaultOverwriteProbes: bool default true}
    consulNamespaces:
      mirroringK8S: bool default true
      mirroringK8SPrefix: name as mirrorNamespaces.prefix
      consulDestinationNamespace: refused namespace unless default
    metrics:
      defaultEnabled: bool
      defaultPrometheusScrapePort: port default 20200
      defaultPrometheusScrapePath: ignored scrapePath unless /metrics
      defaultEnableMerging: ignored merging
      defaultMergedMetricsPort: unused
    sidecarProxy:
      resources: resources as sidecar.resources
      concurrency: count
      lifecycle: ignored lifecycle
      defaultStartupFailureSeconds: ignored lifecycle
      defaultLivenessFailureSeconds: ignored envoy
    dataplaneAsSidecarInitContainer: {defaultEnabled: ignored lifecycle unless false, "*": unused}
    multiportServiceRegistration: {enabled: ignored multiport unless false, conversionStrategy: ignored multiport unless NONE}
    centralConfig: {enabled: bool default true, defaultProtocol: tcp|http|http2|grpc, proxyDefaults: map}
    apiGateway:
      managedGatewayClass: *gatewayClass
      manageExternalCRDs: ignored definitions
      manageNonStandardCRDs: ignored definitions
      serviceAccount: ignored controller
      logLevel: ignored controller
    cni: {enabled: refused cni, "*": unused}
    aclBindingRuleSelector: refused bindingRule unless serviceaccount.name!=default
    overrideAuthMethodName: refused ownToken
    aclInjectToken: refused ownToken
    globalConfigACLToken: refused ownToken
    certs: {secretName: ignored webhookCert, "*": unused}
    consulNode: ignored nodeMeta
    envoyExtraArgs: ignored envoy
    healthChecks: {enabled: ignored missingPart unless true, "*": unused}
    initContainer: ignored missingPart
    image: ignored image
    imageConsul: ignored image
    imageEnvoy: ignored image

  apiGateway:
    enabled: bool
    managedGatewayClass: *gatewayClass
    resources: resources as gatewayAPI.resources
    image: ignored image
    imageEnvoy: ignored image
    logLevel: ignored controller
    controller: ignored controller
    serviceAccount: ignored controller
    initCopyConsulContainer: ignored missingPart

  meshGateway:
    <<: *gateway
    enabled: bool
    replicas: count default 1
    consulServiceName: name default mesh-gateway
    globalMode: local|remote|none
    wanAddress:
      source: Service|Static
      static: text
      port: port default 443
      useNodeIP: ignored wanAddress
      useNodeName: refused wanAddress
      host: refused wanAddress
    service: {<<: *service, type: *loadBalancer, enabled: refused wanAddress unless true, port: port default 443, nodePort: port}
    dnsPolicy: text
    hostPort: port
    hostNetwork: refused hostNetwork
    containerPort: ignored fixedPort unless 8443
    enableHealthChecks: ignored missingPart unless true
    imageEnvoy: ignored image

  terminatingGateways:
    enabled: bool default false
    logLevel: ignored logLevel
    defaults: *terminatingGateway
    gateways: [{<<: *terminatingGateway, name: name}]

  ingressGateways:
    enabled: bool
    logLevel: ignored logLevel
    defaults: {<<: *ingressGateway, resources: 'resources default {"requests":{"cpu":"50m","memory":"64Mi"}}'}
    gateways: [{<<: *ingressGateway, name: name}]

  prometheus: {enabled: ignored prometheus}
  telemetryCollector: {enabled: refused collector, "*": unused}
  ai: {enabled: refused ai, "*": unused}
  webhookCertManager: ignored webhookCert
  tests: ignored missingPart
