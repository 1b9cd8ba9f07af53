{{- define "proconsul.clientConfig" -}}
{{ include "proconsul.sharedConfig" (list . .client) }}
retry_join: {{ .client.join | default (.externalServers.enabled | ternary .externalServers.hosts (list .gossipAddress)) | toJson }}
{{- $grpc := ternary 8502 -1 .client.grpc }}
{{- if .tls }}
ports: {http: {{ ternary 8500 -1 .hasHTTP }}, https: 8501, grpc: -1, grpc_tls: {{ $grpc }}}
tls:
  internal_rpc: {verify_outgoing: {{ .global.tls.verify }}, verify_server_hostname: {{ .global.tls.verify }}}
{{- if .clientsAutoEncrypt }}
  defaults: {ca_file: /consul/ca/value}
auto_encrypt: {tls: true, ip_san: [$(HOST_IP), $(POD_IP)]}
{{- end }}
{{- else }}
ports: {grpc: {{ $grpc }}, grpc_tls: -1}
{{- end }}
node_meta: {{ merge dict (.client.nodeMeta | default dict) (dict "pod-name" "${HOSTNAME}" "host-ip" "${HOST_IP}") | toJson | replace "${HOSTNAME}" "$(POD_NAME)" | replace "${HOST_IP}" "$(HOST_IP)" }}
{{- if .gossipEncryption }}
encrypt: $(GOSSIP_KEY)
{{- end }}
{{- if .acls }}
acl: {enabled: true, default_policy: deny, down_policy: extend-cache, tokens: {agent: $(TOKEN), dns: $(TOKEN)}}
{{- end }}
{{- end -}}
{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.client.enabled }}
{{- $client := $v.client }}
{{- $config := mergeOverwrite (include "proconsul.clientConfig" $v | fromYaml) $client.config | toJson }}
{{- $hasCompanion := and $v.tls (not $v.clientsAutoEncrypt) }}
{{- $container := dict "image" ($client.image | default $v.image) "imagePullPolicy" $v.imagePullPolicy "securityContext" $client.containerSecurityContext.client }}
{{ include "proconsul.account" (list $v "client" $client) }}
{{- if $hasCompanion }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "proconsul.metadata" (list $v "client") | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $v.secrets.caCert.name }}, {{ $v.secrets.caKey.name }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "proconsul.metadata" (list $v "client") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: consul-client}
subjects: [{kind: ServiceAccount, name: consul-client, namespace: {{ $v.namespace }}}]
{{- end }}
---
# For programs that call an agent at the address of their node. The mesh does not use these agents.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- include "proconsul.metadata" (list $v "client") | nindent 2 }}
spec:
  {{- with $client.updateStrategy }}
  updateStrategy: {{ toJson . }}
  {{- end }}
  selector: {matchLabels: {app: consul, component: client}}
  template:
    metadata:
      {{- include "proconsul.podMetadata" (list $v $client (dict "component" "client") (include "proconsul.agentAnnotations" (list $v $config) | fromYaml)) | nindent 6 }}
    spec:
      {{- include "proconsul.pod" (list $v $client) | nindent 6 }}
      serviceAccountName: consul-client
      automountServiceAccountToken: false
      {{- if $hasCompanion }}
      initContainers:
        - name: companion
          {{- include "proconsul.container" $container | nindent 10 }}
          restartPolicy: Always
          command:
            - consul
            - kubernetes
            - server-companion
            - -node-agent
            - -node=client
            - -config-dir=/consul/secrets
            - -datacenter={{ $v.datacenter }}
            - -domain={{ $v.domain }}
            - -acls=false
            - -gossip-encryption=false
            - -certificate-lifetime={{ $v.server.certificateLifetime }}
            - -ca-lifetime={{ $v.server.caLifetime }}
            - -additional-ipaddress=$(HOST_IP)
            - -additional-ipaddress=$(POD_IP)
            {{- range pick $v.secrets "caCert" "caKey" }}
            - -secret={{ .usual }}={{ .name }}/{{ .key }}
            {{- end }}
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
          resources: {requests: {cpu: 10m, memory: 32Mi}}
          startupProbe: {httpGet: {path: /started, port: 8080}, periodSeconds: 1, failureThreshold: 3600}
          volumeMounts:
            - {name: secrets, mountPath: /consul/secrets}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      {{- end }}
      containers:
        - name: consul
          {{- include "proconsul.container" $container | nindent 10 }}
          args:
            - agent
            - -node=$(NODE_NAME)
            - -bind=$(POD_IP)
            - -client=127.0.0.1 $(POD_IP)
            {{- if $client.exposeGossipPorts }}
            - -advertise=$(HOST_IP)
            {{- end }}
            {{- if $hasCompanion }}
            - -config-file=/consul/secrets/secrets.json
            {{- end }}
            {{- include "proconsul.extraArguments" $client | indent 12 }}
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            {{- if $v.gossipEncryption }}
            - {name: GOSSIP_KEY, valueFrom: {secretKeyRef: {name: {{ $v.secrets.gossipKey.name }}, key: {{ quote $v.secrets.gossipKey.key }}}}}
            {{- end }}
            {{- if $v.acls }}
            {{- $token := $v.externalServers.enabled | ternary $v.secrets.token (dict "name" "consul-client-acl-token" "key" "token") }}
            - {name: TOKEN, valueFrom: {secretKeyRef: {{ pick $token "name" "key" | toJson }}}}
            {{- end }}
            - {name: CONSUL_LOCAL_CONFIG, value: {{ quote $config }}}
            {{- include "proconsul.extraVariables" $client | indent 12 }}
          ports:
            {{- range $name, $port := $v.apiPorts }}
            - {name: {{ $name }}, containerPort: {{ $port }}, hostPort: {{ $port }}}
            {{- end }}
            {{- if $client.grpc }}
            - {name: grpc, containerPort: 8502, hostPort: 8502}
            {{- end }}
            {{- if $client.exposeGossipPorts }}
            - {containerPort: 8301, hostPort: 8301}
            - {containerPort: 8301, hostPort: 8301, protocol: UDP}
            {{- end }}
          resources: {{ $client.resources | default $v.externalServers.agents.resources | toJson }}
          readinessProbe: {httpGet: {path: /v1/status/leader, port: {{ $v.port }}, scheme: {{ upper $v.scheme }}}, periodSeconds: 2, timeoutSeconds: 5}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            {{- if $hasCompanion }}
            - {name: secrets, mountPath: /consul/secrets, readOnly: true}
            {{- else if $v.tls }}
            - {name: ca, mountPath: /consul/ca, readOnly: true}
            {{- end }}
            {{- include "proconsul.extraMounts" $client | indent 12 }}
        {{- range $client.extraContainers }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        - {name: data, emptyDir: {}}
        {{- if $hasCompanion }}
        - {name: secrets, emptyDir: {medium: Memory}}
        - {{ include "proconsul.accountVolume" . | nindent 10 | trim }}
        {{- else if $v.tls }}
        - {{ include "proconsul.secretVolume" (list "ca" $v.secrets.caCert) }}
        {{- end }}
        {{- include "proconsul.extraVolumes" $client | indent 8 }}
{{- end }}
