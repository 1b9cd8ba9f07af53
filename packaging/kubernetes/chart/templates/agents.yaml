{{- define "proconsul.agentConfig" -}}
datacenter: {{ quote .datacenter }}
domain: {{ quote .domain }}
log_level: {{ quote .logLevel }}
{{- if .global.logJSON }}
log_json: true
{{- end }}
retry_join: {{ toJson .externalServers.hosts }}
retry_interval: 2s
# A pod that has failed does not come back under its name.
advertise_reconnect_timeout: 15m
auto_reload_config: true
{{- if .tls }}
ports: {http: -1, https: 8501}
auto_encrypt: {tls: {{ .externalServers.agents.autoEncrypt }}}
tls:
  internal_rpc: {ca_file: /consul/ca/value, verify_outgoing: true, verify_server_hostname: true}
{{- end }}
{{- if .gossipEncryption }}
encrypt: $(GOSSIP_KEY)
{{- end }}
{{- if .acls }}
acl: {enabled: true, default_policy: deny, down_policy: extend-cache, tokens: {agent: $(TOKEN), dns: $(TOKEN)}}
{{- end }}
{{- end -}}
{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.hasAgents }}
{{- $agents := $v.externalServers.agents }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "proconsul.metadata" (list $v "agent") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "proconsul.metadata" (list $v "agent") | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-agent-ca-cert, consul-agent-ca-key], verbs: [get, patch, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "proconsul.metadata" (list $v "agent") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: consul-agent}
subjects: [{kind: ServiceAccount, name: consul-agent, namespace: {{ $v.namespace }}}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "proconsul.metadata" (list $v "agent") | nindent 2 }}
spec:
  replicas: {{ $agents.replicas }}
  selector: {matchLabels: {app: consul, component: agent}}
  template:
    metadata:
      {{- include "proconsul.podMetadata" (list $v dict (dict "component" "agent") (dict "kubectl.kubernetes.io/default-container" "consul")) | nindent 6 }}
    spec:
      {{- include "proconsul.pod" (list $v (pick $v.controller "nodeSelector" "tolerations" "priorityClassName")) | nindent 6 }}
      {{- include "proconsul.spread" "agent" | nindent 6 }}
      serviceAccountName: consul-agent
      automountServiceAccountToken: false
      {{- if $v.tls }}
      initContainers:
        # The certificate for the agents' HTTP API comes from a CA of their own.
        - name: companion
          {{- include "proconsul.container" $v | nindent 10 }}
          restartPolicy: Always
          command:
            - consul
            - kubernetes
            - server-companion
            - -client-agent
            - -node=agent
            - -config-dir=/consul/secrets
            - -datacenter={{ $v.datacenter }}
            - -domain={{ $v.domain }}
            - -acls=false
            - -gossip-encryption=false
            - -secret=ca-cert=consul-agent-ca-cert
            - -secret=ca-key=consul-agent-ca-key
          resources: {requests: {cpu: 10m, memory: 32Mi}}
          startupProbe: {httpGet: {path: /started, port: 8080}, periodSeconds: 1, failureThreshold: 3600}
          volumeMounts:
            - {name: secrets, mountPath: /consul/secrets}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      {{- end }}
      containers:
        - name: consul
          {{- include "proconsul.container" $v | nindent 10 }}
          args: [agent, -node={{ $v.prefix }}-$(POD_NAME), -bind=$(POD_IP), "-client=127.0.0.1 $(POD_IP)"{{ if $v.tls }}, -config-file=/consul/secrets/secrets.json{{ end }}]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            {{- if $v.gossipEncryption }}
            - {name: GOSSIP_KEY, valueFrom: {secretKeyRef: {name: {{ $v.secrets.gossipKey.name }}, key: {{ quote $v.secrets.gossipKey.key }}}}}
            {{- end }}
            {{- if $v.acls }}
            - {name: TOKEN, valueFrom: {secretKeyRef: {name: {{ $v.secrets.token.name }}, key: {{ quote $v.secrets.token.key }}}}}
            {{- end }}
            - name: CONSUL_LOCAL_CONFIG
              value: {{ mergeOverwrite (include "proconsul.agentConfig" $v | fromYaml) $agents.config | toJson | quote }}
          resources: {{ toJson $agents.resources }}
          readinessProbe: {httpGet: {path: /v1/status/leader, port: {{ $v.port }}, scheme: {{ upper $v.scheme }}}, periodSeconds: 2, timeoutSeconds: 5}
          # Until the Services no longer lead here.
          lifecycle: {preStop: {sleep: {seconds: 2}}}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            {{- if $v.tls }}
            - {name: secrets, mountPath: /consul/secrets, readOnly: true}
            - {name: ca, mountPath: /consul/ca, readOnly: true}
            {{- end }}
      volumes:
        - {name: data, emptyDir: {}}
        {{- if $v.tls }}
        - {name: secrets, emptyDir: {medium: Memory}}
        - {{ include "proconsul.secretVolume" (list "ca" $v.secrets.caCert) }}
        - {{ include "proconsul.accountVolume" . | nindent 10 | trim }}
        {{- end }}
{{- end }}
