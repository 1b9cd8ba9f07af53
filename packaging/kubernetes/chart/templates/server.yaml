{{- define "proconsul.serverConfig" -}}
{{- $v := . -}}
server: true
datacenter: {{ quote $v.datacenter }}
domain: {{ quote $v.domain }}
log_level: {{ quote $v.logLevel }}
data_dir: /consul/data
{{- if not $v.server.join }}
bootstrap_expect: {{ $v.server.replicas }}
{{- end }}
retry_join: {{ concat $v.api.servers $v.server.join | toJson }}
retry_interval: 2s
# A pod that restarts stays a voter, and autopilot never shrinks the cluster below its size.
leave_on_terminate: false
autopilot: {min_quorum: {{ $v.server.replicas }}}
auto_reload_config: true
connect: {enabled: true}
ui_config: {enabled: true}
{{- if or $v.mirrorNamespaces.enabled $v.partition }}
tenancy: {enabled: true}
{{- end }}
{{- if $v.tls }}
ports: {http: -1, https: 8501, grpc: -1, grpc_tls: 8502}
tls:
  internal_rpc: {verify_incoming: true, verify_outgoing: true, verify_server_hostname: true}
{{- else }}
ports: {grpc: 8502, grpc_tls: -1}
{{- end }}
{{- if $v.acls }}
acl: {enabled: true, default_policy: deny, down_policy: extend-cache}
{{- end }}
{{- end -}}
{{- $v := include "proconsul.values" . | fromJson }}
{{- if not $v.externalServers.enabled }}
{{- $config := mergeOverwrite (include "proconsul.serverConfig" $v | fromYaml) $v.server.config | toPrettyJson }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
data:
  server.json: |
    {{- $config | nindent 4 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ range $v.secrets }}{{ .name }}, {{ end }}consul-server-acl-tokens]
    verbs: [get, patch{{ if $v.createSecrets }}, create{{ end }}]
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-auth-method], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: consul-server}
subjects: [{kind: ServiceAccount, name: consul-server, namespace: {{ $v.namespace }}}]
---
{{- $node := printf "%s$(POD_NAME)" (ternary "" (printf "%s-" $v.prefix) (eq $v.prefix "consul")) }}
{{- $storage := list "server.storage" $v.server.storage "Kubernetes does not resize the volumes of a StatefulSet. Enlarge each claim, run `kubectl delete statefulset consul-server --cascade=orphan`, and upgrade again" }}
{{- $class := list "server.storageClass" $v.server.storageClass "the servers' data is on volumes of the former class. Restore a snapshot into a new installation instead" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
  annotations:
    {{- include "proconsul.lasting" (list $v "StatefulSet" "consul-server" $storage $class) | trim | nindent 4 }}
spec:
  serviceName: consul-server
  replicas: {{ $v.server.replicas }}
  # No server is ready before there is a quorum. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: consul, component: server}}
  template:
    metadata:
      labels: {app: consul, component: server}
      annotations: {kubectl.kubernetes.io/default-container: consul, checksum/config: {{ sha256sum $config }}}
    spec:
      {{- include "proconsul.pod" (list $v $v.server) | nindent 6 }}
      serviceAccountName: consul-server
      automountServiceAccountToken: false
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: consul, component: server}}
      affinity:
        podAntiAffinity:
          {{- $term := "{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: consul, component: server}}}" }}
          {{- if $v.server.separateNodes }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {{ $term }}}
          {{- end }}
      initContainers:
        - name: companion
          {{- include "proconsul.container" $v | nindent 10 }}
          restartPolicy: Always
          command:
            - consul
            - kubernetes
            - server-companion
            - -node={{ $node }}
            - -config-dir=/consul/secrets
            - -data-dir=/consul/data
            - -datacenter={{ $v.datacenter }}
            - -domain={{ $v.domain }}
            - -acls={{ $v.acls }}
            - -tls={{ $v.tls }}
            - -gossip-encryption={{ $v.gossipEncryption }}
            - -certificate-lifetime={{ $v.server.certificateLifetime }}
            - -ca-lifetime={{ $v.server.caLifetime }}
            {{- range $v.secrets }}
            - -secret={{ .usual }}={{ .name }}/{{ .key }}
            {{- end }}
            {{- include "proconsul.commonFlags" $v | nindent 12 }}
          env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          resources: {requests: {cpu: 10m, memory: 32Mi}}
          startupProbe: {httpGet: {path: /started, port: 8080}, periodSeconds: 1, failureThreshold: 3600}
          readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 2, timeoutSeconds: 5}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: secrets, mountPath: /consul/secrets}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      containers:
        - name: consul
          {{- include "proconsul.container" $v | nindent 10 }}
          args: [agent, -node={{ $node }}, -bind=$(POD_IP), "-client=127.0.0.1 $(POD_IP)", -config-file=/consul/secrets/secrets.json]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: CONSUL_HTTP_ADDR, value: "{{ $v.scheme }}://127.0.0.1:{{ $v.port }}"}
            {{- if $v.tls }}
            - {name: CONSUL_CACERT, value: /consul/secrets/ca.pem}
            {{- end }}
          resources: {{ toJson $v.server.resources }}
          readinessProbe: {httpGet: {path: /v1/status/leader, port: {{ $v.port }}, scheme: {{ $v.scheme | upper }}}, periodSeconds: 2, timeoutSeconds: 5}
          # Until the Services no longer lead here.
          lifecycle: {preStop: {sleep: {seconds: 2}}}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: config, mountPath: /consul/config, readOnly: true}
            - {name: secrets, mountPath: /consul/secrets, readOnly: true}
      volumes:
        - {name: config, configMap: {name: consul-server}}
        - {name: secrets, emptyDir: {medium: Memory}}
        - {{ include "proconsul.accountVolume" . | nindent 10 | trim }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $v.server.storage }}}}
        {{- with $v.server.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
{{- end }}
