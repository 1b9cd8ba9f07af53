{{- define "proconsul.serverConfig" -}}
server: true
datacenter: {{ quote .Values.datacenter }}
domain: {{ quote .Values.domain }}
log_level: {{ quote .Values.logLevel }}
data_dir: /consul/data
bootstrap_expect: {{ .Values.server.replicas }}
retry_join: [consul-server.{{ .Release.Namespace }}.svc]
retry_interval: 2s
# A pod that restarts stays a voter, and autopilot never shrinks the cluster below its size.
leave_on_terminate: false
autopilot: {min_quorum: {{ .Values.server.replicas }}}
auto_reload_config: true
connect: {enabled: true}
ui_config: {enabled: true}
{{- if .Values.mirrorNamespaces.enabled }}
tenancy: {enabled: true}
{{- end }}
{{- if .Values.tls }}
ports: {http: -1, https: 8501, grpc: -1, grpc_tls: 8502}
tls:
  internal_rpc: {verify_incoming: true, verify_outgoing: true, verify_server_hostname: true}
{{- else }}
ports: {grpc: 8502, grpc_tls: -1}
{{- end }}
{{- if .Values.acls }}
acl: {enabled: true, default_policy: deny, down_policy: extend-cache}
{{- end }}
{{- end -}}
{{- $config := mergeOverwrite (include "proconsul.serverConfig" . | fromYaml) .Values.server.config | toPrettyJson -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "proconsul.metadata" (list . "server") | nindent 2 }}
data:
  server.json: |
    {{- $config | nindent 4 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "proconsul.metadata" (list . "server") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "proconsul.metadata" (list . "server") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [consul-ca-cert, consul-ca-key, consul-gossip-encryption-key, consul-bootstrap-acl-token, consul-server-acl-tokens]
    verbs: [get, patch{{ if .Values.createSecrets }}, create{{ end }}]
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-auth-method], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "proconsul.metadata" (list . "server") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: consul-server}
subjects: [{kind: ServiceAccount, name: consul-server, namespace: {{ .Release.Namespace }}}]
---
# The addresses of all servers, by which they join each other and sidecars find them.
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list . "server") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: consul, component: server}
  ports: [{name: server, port: 8300}]
---
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list . "api") | nindent 2 }}
spec:
  selector: {app: consul, component: server}
  ports: [{name: {{ include "proconsul.scheme" . }}, port: {{ include "proconsul.port" . }}}, {name: grpc, port: 8502}]
---
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list . "dns") | nindent 2 }}
spec:
  selector: {app: consul, component: server}
  ports: [{name: dns-tcp, port: 53, targetPort: 8600}, {name: dns-udp, port: 53, targetPort: 8600, protocol: UDP}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "proconsul.metadata" (list . "server") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: consul, component: server}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "proconsul.metadata" (list . "server") | nindent 2 }}
spec:
  serviceName: consul-server
  replicas: {{ .Values.server.replicas }}
  # No server is ready before there is a quorum. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: consul, component: server}}
  template:
    metadata:
      labels: {app: consul, component: server}
      annotations: {kubectl.kubernetes.io/default-container: consul, checksum/config: {{ sha256sum $config }}}
    spec:
      {{- include "proconsul.pod" (list . .Values.server) | nindent 6 }}
      serviceAccountName: consul-server
      # Only the companion gets the account's token.
      automountServiceAccountToken: false
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: consul, component: server}}
      affinity:
        podAntiAffinity:
          {{- $term := "{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: consul, component: server}}}" }}
          {{- if .Values.server.separateNodes }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {{ $term }}}
          {{- end }}
      initContainers:
        - name: companion
          {{- include "proconsul.container" . | nindent 10 }}
          restartPolicy: Always
          command:
            - consul
            - kubernetes
            - server-companion
            - -node=$(POD_NAME)
            - -config-dir=/consul/secrets
            - -data-dir=/consul/data
            - -datacenter={{ .Values.datacenter }}
            - -domain={{ .Values.domain }}
            - -acls={{ .Values.acls }}
            - -tls={{ .Values.tls }}
            - -gossip-encryption={{ .Values.gossipEncryption }}
            - -certificate-lifetime={{ .Values.server.certificateLifetime }}
            - -log-level={{ .Values.logLevel }}
            {{- if .Values.mirrorNamespaces.enabled }}
            - -mirror-namespaces
            - -mirror-prefix={{ .Values.mirrorNamespaces.prefix }}
            {{- end }}
            {{- range .Values.sidecar.namespaces }}
            - -mesh-namespace={{ . }}
            {{- end }}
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
          {{- include "proconsul.container" . | nindent 10 }}
          args: [agent, -node=$(POD_NAME), -bind=$(POD_IP), "-client=127.0.0.1 $(POD_IP)", -config-file=/consul/secrets/secrets.json]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: CONSUL_HTTP_ADDR, value: "{{ include "proconsul.scheme" . }}://127.0.0.1:{{ include "proconsul.port" . }}"}
            {{- if .Values.tls }}
            - {name: CONSUL_CACERT, value: /consul/secrets/ca.pem}
            {{- end }}
          resources: {{ toJson .Values.server.resources }}
          readinessProbe: {httpGet: {path: /v1/status/leader, port: {{ include "proconsul.port" . }}, scheme: {{ include "proconsul.scheme" . | upper }}}, periodSeconds: 2, timeoutSeconds: 5}
          # Until the Services no longer lead here.
          lifecycle: {preStop: {sleep: {seconds: 2}}}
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
        resources: {requests: {storage: {{ .Values.server.storage }}}}
        {{- with .Values.server.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
