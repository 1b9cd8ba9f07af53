{{- $v := include "proconsul.values" . | fromJson }}
{{- $installed := lookup "apps/v1" "StatefulSet" $v.namespace "consul-server" }}
{{- include "proconsul.checkScaling" (list $v $installed) }}
{{- if not $v.externalServers.enabled }}
{{- $config := mergeOverwrite (include "proconsul.serverConfig" $v | fromYaml) $v.server.config }}
{{- $container := dict "image" ($v.server.image | default $v.image) "imagePullPolicy" $v.imagePullPolicy "securityContext" $v.server.containerSecurityContext.server }}
{{- $publishes := and $v.global.federation.enabled $v.global.federation.createFederationSecret }}
{{- $replicates := and $v.acls (or $publishes $v.global.acls.createReplicationToken) }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
data:
  server.json: |
    {{- toPrettyJson $config | nindent 4 }}
---
{{ include "proconsul.account" (list $v "server" $v.server) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      {{- range $v.secrets }}
      - {{ quote .name }}
      {{- end }}
      - consul-server-acl-tokens
      {{- range $name, $isNeeded := dict "federation" $publishes "acl-replication-acl-token" $replicates "client-acl-token" $v.client.enabled }}
      {{- if $isNeeded }}
      - consul-{{ $name }}
      {{- end }}
      {{- end }}
    verbs: [get, patch{{ if $v.createSecrets }}, create{{ end }}]
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-auth-method], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [consul-server], verbs: [get]}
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
{{- $datacenter := list "datacenter" $v.datacenter "it is part of the servers' data and of every certificate" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
  annotations:
    {{- include "proconsul.lasting" (list $v "StatefulSet" "consul-server" $storage $class $datacenter) | trim | nindent 4 }}
    consul.hashicorp.com/server.replicas: {{ quote $v.server.replicas }}
spec:
  serviceName: consul-server
  replicas: {{ $v.server.replicas }}
  # No server is ready before there is a quorum. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  {{- with $v.server.updatePartition }}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: {{ . }}}}
  {{- end }}
  {{- with $v.server.persistentVolumeClaimRetentionPolicy }}
  persistentVolumeClaimRetentionPolicy: {{ toJson . }}
  {{- end }}
  selector: {matchLabels: {app: consul, component: server}}
  template:
    metadata:
      {{- include "proconsul.podMetadata" (list $v $v.server (dict "component" "server") (include "proconsul.serverAnnotations" (list $v $config $installed) | fromYaml)) | nindent 6 }}
    spec:
      {{- include "proconsul.pod" (list $v $v.server) | nindent 6 }}
      serviceAccountName: consul-server
      automountServiceAccountToken: false
      # A surplus server waits this long for the others to become healthy. A restart takes seconds.
      terminationGracePeriodSeconds: 120
      {{- if not $v.server.topologySpreadConstraints }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: consul, component: server}}
      {{- end }}
      {{- if not $v.server.affinity }}
      affinity:
        podAntiAffinity:
          {{- $term := "{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: consul, component: server}}}" }}
          {{- if $v.server.separateNodes }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {{ $term }}}
          {{- end }}
      {{- end }}
      initContainers:
        - name: companion
          {{- include "proconsul.container" $container | nindent 10 }}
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
            {{- range $v.global.tls.serverAdditionalDNSSANs }}
            - {{ trimAll "'" . | printf "-additional-dnsname=%s" | quote }}
            {{- end }}
            {{- range $v.global.tls.serverAdditionalIPSANs }}
            - {{ printf "-additional-ipaddress=%s" . | quote }}
            {{- end }}
            {{- range $flag, $isSet := dict "client-token" $v.client.enabled "replication-token" $replicates "secondary" $v.isSecondary }}
            {{- if $isSet }}
            - -{{ $flag }}
            {{- end }}
            {{- end }}
            {{- if $publishes }}
            - -federation-secret={{ $v.meshGateway.consulServiceName }}
            {{- end }}
            {{- include "proconsul.commonFlags" $v | nindent 12 }}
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
          {{- include "proconsul.container" $container | nindent 10 }}
          args:
            - agent
            - -node={{ $node }}
            - -bind=$(POD_IP)
            - -client=127.0.0.1 $(POD_IP)
            - -config-file=/consul/secrets/secrets.json
            {{- include "proconsul.extraArguments" $v.server | indent 12 }}
          {{- if $v.server.exposeGossipAndRPCPorts }}
            - -advertise=$(HOST_IP)
          ports:
            - {containerPort: 8300, hostPort: 8300}
            {{- range list $v.server.ports.serflan.port 8302 }}
            - {containerPort: {{ . }}, hostPort: {{ . }}}
            - {containerPort: {{ . }}, hostPort: {{ . }}, protocol: UDP}
            {{- end }}
            {{- if not (and $v.client.enabled $v.client.grpc) }}
            - {containerPort: 8502, hostPort: 8502}
            {{- end }}
          {{- end }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: CONSUL_HTTP_ADDR, value: "{{ $v.scheme }}://127.0.0.1:{{ $v.port }}"}
            {{- if $v.tls }}
            - {name: CONSUL_CACERT, value: /consul/secrets/ca.pem}
            {{- end }}
            {{- if $v.server.exposeGossipAndRPCPorts }}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            {{- end }}
            {{- include "proconsul.extraVariables" $v.server | indent 12 }}
          resources: {{ toJson $v.server.resources }}
          readinessProbe: {httpGet: {path: /v1/status/leader, port: {{ $v.port }}, scheme: {{ $v.scheme | upper }}}, periodSeconds: 2, timeoutSeconds: 5}
          # The companion answers once the Services no longer lead here, and any surplus servers have left the datacenter.
          lifecycle: {preStop: {httpGet: {path: /stopping, port: 8080}}}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: config, mountPath: /consul/config, readOnly: true}
            - {name: secrets, mountPath: /consul/secrets, readOnly: true}
            {{- if $v.server.auditLogs.enabled }}
            - {name: scratch, mountPath: /tmp}
            {{- end }}
            {{- include "proconsul.extraMounts" $v.server | indent 12 }}
        {{- range $v.server.extraContainers }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        - {name: config, configMap: {name: consul-server}}
        - {name: secrets, emptyDir: {medium: Memory}}
        - {{ include "proconsul.accountVolume" . | nindent 10 | trim }}
        {{- if $v.server.auditLogs.enabled }}
        - {name: scratch, emptyDir: {}}
        {{- end }}
        {{- include "proconsul.extraVolumes" $v.server | indent 8 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $v.server.storage }}}}
        {{- with $v.server.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
{{- end }}
