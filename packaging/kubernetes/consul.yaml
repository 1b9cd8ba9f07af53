# Proconsul on Kubernetes: docs/guides/kubernetes.md. Generated from the chart by `make manifests`.
apiVersion: v1
kind: Namespace
metadata: {name: consul}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: consul-controller
  namespace: consul
  labels: {app: consul}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: consul, component: controller}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: consul-server
  namespace: consul
  labels: {app: consul}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: consul, component: server}}
---
# With this account the servers have the API server review the tokens of pods that log in.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: consul-auth-method
  namespace: consul
  labels: {app: consul}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: consul-controller
  namespace: consul
  labels: {app: consul}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: consul-server
  namespace: consul
  labels: {app: consul}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: consul-auth-method
  namespace: consul
  labels: {app: consul}
  annotations: {kubernetes.io/service-account.name: consul-auth-method}
---
apiVersion: v1
kind: Secret
metadata:
  name: consul-controller
  namespace: consul
  labels: {app: consul}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: consul-server
  namespace: consul
  labels: {app: consul}
data:
  server.json: |
    {
      "acl": {
        "default_policy": "deny",
        "down_policy": "extend-cache",
        "enabled": true
      },
      "auto_reload_config": true,
      "autopilot": {
        "min_quorum": 3
      },
      "bootstrap_expect": 3,
      "connect": {
        "enabled": true
      },
      "data_dir": "/consul/data",
      "datacenter": "dc1",
      "domain": "consul",
      "leave_on_terminate": false,
      "log_level": "info",
      "ports": {
        "grpc": -1,
        "grpc_tls": 8502,
        "http": -1,
        "https": 8501
      },
      "retry_interval": "2s",
      "retry_join": [
        "consul-server.consul.svc"
      ],
      "server": true,
      "tls": {
        "internal_rpc": {
          "verify_incoming": true,
          "verify_outgoing": true,
          "verify_server_hostname": true
        }
      },
      "ui_config": {
        "enabled": true
      }
    }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: exportedservices.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: ExportedServices, plural: exportedservices, singular: exportedservices, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ingressgateways.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: IngressGateway, plural: ingressgateways, singular: ingressgateway, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: jwtproviders.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: JWTProvider, plural: jwtproviders, singular: jwtprovider, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: meshes.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: Mesh, plural: meshes, singular: mesh, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: proxydefaults.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: ProxyDefaults, plural: proxydefaults, singular: proxydefaults, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: samenessgroups.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: SamenessGroup, plural: samenessgroups, singular: samenessgroup, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicedefaults.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: ServiceDefaults, plural: servicedefaults, singular: servicedefaults, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: serviceintentions.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: ServiceIntentions, plural: serviceintentions, singular: serviceintentions, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: serviceresolvers.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: ServiceResolver, plural: serviceresolvers, singular: serviceresolver, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicerouters.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: ServiceRouter, plural: servicerouters, singular: servicerouter, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicesplitters.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: ServiceSplitter, plural: servicesplitters, singular: servicesplitter, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: terminatinggateways.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: TerminatingGateway, plural: terminatinggateways, singular: terminatinggateway, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: consul-auth-method, labels: {app: consul}}
rules:
  - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: consul-controller, labels: {app: consul}}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch]}
  - {apiGroups: [""], resources: [namespaces], resourceNames: [kube-system], verbs: [get]}
  - {apiGroups: [""], resources: [services], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
  - {apiGroups: [consul.hashicorp.com], resources: ["*"], verbs: [list, watch, patch]}
  - {apiGroups: [consul.hashicorp.com], resources: ["*/status"], verbs: [patch]}
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [consul-controller]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: consul-auth-method, labels: {app: consul}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: consul-auth-method}
subjects: [{kind: ServiceAccount, name: consul-auth-method, namespace: consul}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: consul-controller, labels: {app: consul}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: consul-controller}
subjects: [{kind: ServiceAccount, name: consul-controller, namespace: consul}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: consul-controller
  namespace: consul
  labels: {app: consul}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-controller], verbs: [get, patch]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [consul-controller], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: consul-server
  namespace: consul
  labels: {app: consul}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      - "consul-ca-cert"
      - "consul-ca-key"
      - "consul-gossip-encryption-key"
      - "consul-bootstrap-acl-token"
      - consul-server-acl-tokens
    verbs: [get, patch, create]
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-auth-method], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [consul-server], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: consul-controller
  namespace: consul
  labels: {app: consul}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: consul-controller}
subjects: [{kind: ServiceAccount, name: consul-controller, namespace: consul}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: consul-server
  namespace: consul
  labels: {app: consul}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: consul-server}
subjects: [{kind: ServiceAccount, name: consul-server, namespace: consul}]
---
apiVersion: v1
kind: Service
metadata:
  name: consul-controller
  namespace: consul
  labels: {app: consul}
spec:
  selector: {app: consul, component: controller}
  ports: [{name: webhook, port: 443, targetPort: 8443}]
---
# The addresses of all servers or agents, by which they join each other and sidecars find them.
apiVersion: v1
kind: Service
metadata:
  name: consul-server
  namespace: consul
  labels: {app: consul}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: consul, component: server}
  ports: [{name: server, port: 8300}]
---
apiVersion: v1
kind: Service
metadata:
  name: consul-api
  namespace: consul
  labels: {app: consul}
spec:
  selector: {app: consul, component: server}
  ports:
    - {name: https, port: 8501}
    - {name: grpc, port: 8502}
---
apiVersion: v1
kind: Service
metadata:
  name: consul-dns
  namespace: consul
  labels: {app: consul}
spec:
  ports:
  - name: dns-tcp
    port: 53
    targetPort: 8600
  - name: dns-udp
    port: 53
    protocol: UDP
    targetPort: 8600
  selector:
    app: consul
    component: server
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: consul-controller
  namespace: consul
  labels: {app: consul}
  annotations:
    consul.hashicorp.com/datacenter: "dc1"
    consul.hashicorp.com/clusterName: "default"
    consul.hashicorp.com/prefix: "consul"
    consul.hashicorp.com/partition: "default"
spec:
  replicas: 2
  selector: {matchLabels: {app: consul, component: controller}}
  template:
    metadata:
      labels: {"app":"consul","component":"controller"}
    spec:
      enableServiceLinks: false
      securityContext: {"fsGroup":1000,"runAsGroup":1000,"runAsNonRoot":true,"runAsUser":100,"seccompProfile":{"type":"RuntimeDefault"}}
      imagePullSecrets: []
      nodeSelector: {}
      tolerations: []
      serviceAccountName: consul-controller
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: consul, component: controller}}
      containers:
        - name: controller
          image: "proconsul:0.6.0"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command:
            - consul
            - kubernetes
            - controller
            - -pod-name=$(POD_NAME)
            - -cluster-name=default
            - -webhook-configuration=consul-controller
            - "-server=consul-server.consul.svc"
            - "-http-addr=https://consul-api.consul.svc:8501"
            - -ca-file=/consul/ca/value
            - -tls-server-name=server.dc1.consul
            - -login-method=consul-k8s-auth-method
            - -login-meta=pod=consul/$(POD_NAME)
            - -login-meta=pod-uid=$(POD_UID)
            - -sidecar-image=proconsul:0.6.0
            - -sidecar-pull-policy=IfNotPresent
            - '-sidecar-resources={"requests":{"cpu":"10m","memory":"32Mi"}}'
            - -transparent-proxy=true
            - -sync-services=false
            - -sync-by-default=true
            - -sync-namespace-suffix=true
            - -certificate-lifetime=720h
            - -custom-resources=true
            - -peerings=false
            - -name-prefix=consul
            - -log-level=info
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
          resources: {"requests":{"cpu":"50m","memory":"64Mi"}}
          readinessProbe: {httpGet: {path: /ready, port: 8443, scheme: HTTPS}, periodSeconds: 2, timeoutSeconds: 5}
          # Until the API server no longer calls this replica.
          lifecycle: {preStop: {sleep: {seconds: 2}}}
          volumeMounts:
            - {name: ca, mountPath: /consul/ca, readOnly: true}
      volumes:
        - {name: ca, secret: {secretName: consul-ca-cert, items: [{key: "tls.crt", path: value}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: consul-server
  namespace: consul
  labels: {app: consul}
  annotations:
    consul.hashicorp.com/server.storage: "10Gi"
    consul.hashicorp.com/server.storageClass: ""
    consul.hashicorp.com/datacenter: "dc1"
    consul.hashicorp.com/server.replicas: "3"
spec:
  serviceName: consul-server
  replicas: 3
  # No server is ready before there is a quorum. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: consul, component: server}}
  template:
    metadata:
      labels: {"app":"consul","component":"server"}
      annotations: {"checksum/config":"6702dfd69a47e7ae45f53bf8eaf4da8be2dba4ec3999ea18857d583e78b36ecd","kubectl.kubernetes.io/default-container":"consul"}
    spec:
      enableServiceLinks: false
      securityContext: {"fsGroup":1000,"runAsGroup":1000,"runAsNonRoot":true,"runAsUser":100,"seccompProfile":{"type":"RuntimeDefault"}}
      imagePullSecrets: []
      nodeSelector: {}
      tolerations: []
      serviceAccountName: consul-server
      automountServiceAccountToken: false
      # A surplus server waits this long for the others to become healthy. A restart takes seconds.
      terminationGracePeriodSeconds: 120
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: consul, component: server}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: consul, component: server}}}}
      initContainers:
        - name: companion
          image: "proconsul:0.6.0"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          restartPolicy: Always
          command:
            - consul
            - kubernetes
            - server-companion
            - -node=$(POD_NAME)
            - -config-dir=/consul/secrets
            - -data-dir=/consul/data
            - -datacenter=dc1
            - -domain=consul
            - -acls=true
            - -tls=true
            - -gossip-encryption=true
            - -certificate-lifetime=8760h
            - -ca-lifetime=87600h
            - -secret=ca-cert=consul-ca-cert/tls.crt
            - -secret=ca-key=consul-ca-key/tls.key
            - -secret=gossip-encryption-key=consul-gossip-encryption-key/key
            - -secret=bootstrap-acl-token=consul-bootstrap-acl-token/token
            - -name-prefix=consul
            - -log-level=info
          env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          resources: {requests: {cpu: 10m, memory: 32Mi}}
          startupProbe: {httpGet: {path: /started, port: 8080}, periodSeconds: 1, failureThreshold: 3600}
          readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 2, timeoutSeconds: 5}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: config, mountPath: /consul/config, readOnly: true}
            - {name: secrets, mountPath: /consul/secrets}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      containers:
        - name: consul
          image: "proconsul:0.6.0"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          args:
            - agent
            - -node=$(POD_NAME)
            - -bind=$(POD_IP)
            - -client=127.0.0.1 $(POD_IP)
            - -config-file=/consul/secrets/secrets.json
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: CONSUL_HTTP_ADDR, value: "https://127.0.0.1:8501"}
            - {name: CONSUL_CACERT, value: /consul/secrets/ca.pem}
          resources: {"requests":{"cpu":"100m","memory":"256Mi"}}
          readinessProbe: {httpGet: {path: /v1/status/leader, port: 8501, scheme: HTTPS}, periodSeconds: 2, timeoutSeconds: 5}
          # The companion answers once the Services no longer lead here, and any surplus servers have left the datacenter.
          lifecycle: {preStop: {httpGet: {path: /stopping, port: 8080}}}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: config, mountPath: /consul/config, readOnly: true}
            - {name: secrets, mountPath: /consul/secrets, readOnly: true}
      volumes:
        - {name: config, configMap: {name: consul-server}}
        - {name: secrets, emptyDir: {medium: Memory}}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: consul-controller, labels: {app: consul}}
webhooks:
  # Only the pods of the mesh depend on the controller, and they do not start without their sidecar.
  - name: pods.consul.hashicorp.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    clientConfig: {service: {name: consul-controller, namespace: consul, path: /mutate}}
    rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
    matchConditions:
      - name: annotated
        expression: >-
          has(object.metadata.annotations) && 'consul.hashicorp.com/connect-inject' in object.metadata.annotations &&
          object.metadata.annotations['consul.hashicorp.com/connect-inject'] != 'false'
  - name: gateways.consul.hashicorp.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    clientConfig: {service: {name: consul-controller, namespace: consul, path: /gateway}}
    rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
    objectSelector: {matchLabels: {consul.hashicorp.com/connect-inject-managed-by: proconsul}}
    matchConditions:
      - name: gateway
        expression: has(object.spec.serviceAccountName) && object.spec.serviceAccountName.startsWith('consul-gateway-')
  # Tells of a wrong spec at once. Without the controller, the resource's status tells of it later.
  - name: resources.consul.hashicorp.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    clientConfig: {service: {name: consul-controller, namespace: consul, path: /mutate}}
    rules: [{apiGroups: [consul.hashicorp.com], apiVersions: [v1alpha1], resources: ["*"], operations: [CREATE, UPDATE]}]
    matchConditions:
      - name: spec-changed
        expression: has(object.spec) && (oldObject == null || !has(oldObject.spec) || object.spec != oldObject.spec)
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: consul-controller
  namespace: consul
  labels: {app: consul}
