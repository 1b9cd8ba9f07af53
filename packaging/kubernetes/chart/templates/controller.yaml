{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.hasController }}
{{- /* A token from a login in a secondary datacenter could not write config entries, which go to the primary. */}}
{{- $hasToken := and $v.acls (or $v.externalServers.enabled $v.isSecondary) }}
{{- $_ := set $v "logLevel" ($v.controller.logLevel | default $v.logLevel) }}
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  {{- include "proconsul.metadata" (list $v "controller") | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list $v "controller") | nindent 2 }}
spec:
  selector: {app: consul, component: controller}
  ports: [{name: webhook, port: 443, targetPort: 8443}]
---
{{ include "proconsul.budget" (list $v "controller") }}
---
{{- $orphans := "what is registered now would stay in the catalog for good. Install another release, and move the pods there" }}
{{- $datacenter := list "datacenter" $v.datacenter "it is part of the servers' data and of every certificate" }}
{{- $lasting := list $v "Deployment" "consul-controller" $datacenter (list "clusterName" $v.clusterName $orphans) (list "prefix" $v.prefix $orphans) (list "partition" ($v.partition | default "default") $orphans) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "proconsul.metadata" (list $v "controller") | nindent 2 }}
  annotations:
    {{- include "proconsul.lasting" $lasting | trim | nindent 4 }}
spec:
  replicas: {{ $v.controller.replicas }}
  selector: {matchLabels: {app: consul, component: controller}}
  template:
    metadata:
      {{- include "proconsul.podMetadata" (list $v $v.controller (dict "component" "controller") dict) | nindent 6 }}
    spec:
      {{- include "proconsul.pod" (list $v $v.controller) | nindent 6 }}
      serviceAccountName: consul-controller
      {{- if not $v.controller.topologySpreadConstraints }}{{ include "proconsul.spread" "controller" | nindent 6 }}{{ end }}
      containers:
        - name: controller
          {{- include "proconsul.container" $v | nindent 10 }}
          command:
            - consul
            - kubernetes
            - controller
            - -pod-name=$(POD_NAME)
            - -cluster-name={{ $v.clusterName }}
            - -webhook-configuration={{ $v.prefix }}-controller
            {{- range $v.api.servers }}
            - {{ printf "-server=%s" . | quote }}
            {{- end }}
            - {{ printf "-http-addr=%s" $v.api.url | quote }}
            {{- if $v.api.ca }}
            - -ca-file=/consul/ca/value
            {{- end }}
            {{- with $v.api.serverName }}
            - -tls-server-name={{ . }}
            {{- end }}
            {{- with $v.partition }}
            - -partition={{ . }}
            {{- end }}
            {{- if $v.externalServers.enabled }}
            - -external-servers
            {{- end }}
            {{- if $v.isSecondary }}
            - -secondary
            {{- end }}
            {{- if $hasToken }}
            - -token-file=/consul/token/value
            {{- if $v.isSecondary }}
            - -pods-log-in
            {{- else }}
            - -kubernetes-url={{ $v.externalServers.k8sAuthMethodHost }}
            {{- end }}
            {{- else if $v.acls }}
            - -login-method={{ $v.prefix }}-k8s-auth-method
            - -login-meta=pod={{ $v.namespace }}/$(POD_NAME)
            - -login-meta=pod-uid=$(POD_UID)
            {{- end }}
            - -sidecar-image={{ $v.image }}
            - -sidecar-pull-policy={{ $v.imagePullPolicy }}
            - {{ printf "-sidecar-resources=%s" (toJson $v.sidecar.resources) | squote }}
            - -transparent-proxy={{ $v.sidecar.transparentProxy }}
            {{- range $name, $value := $v.sidecar.defaultAnnotations }}
            - -default-annotation={{ $name }}={{ $value }}
            {{- end }}
            - -sync-services={{ and $v.syncCatalog.enabled $v.syncCatalog.toConsul }}
            - -sync-by-default={{ $v.syncCatalog.default }}
            - -sync-namespace-suffix={{ $v.syncCatalog.addK8SNamespaceSuffix }}
            {{- with and $v.syncCatalog.enabled $v.syncCatalog }}
            {{- range has "*" .k8sAllowNamespaces | ternary list .k8sAllowNamespaces }}
            - -sync-namespace={{ . }}
            {{- end }}
            {{- range .k8sDenyNamespaces }}
            - -deny-sync-namespace={{ . }}
            {{- end }}
            {{- with .consulPrefix }}
            - {{ printf "-sync-prefix=%s" . | quote }}
            {{- end }}
            {{- with .k8sTag }}
            - {{ printf "-sync-tag=%s" . | quote }}
            {{- end }}
            {{- if not .syncClusterIPServices }}
            - -sync-cluster-ip-services=false
            {{- end }}
            {{- end }}
            - -certificate-lifetime={{ $v.controller.certificateLifetime }}
            - -custom-resources={{ $v.customResources }}
            - -peerings={{ $v.peering.enabled }}
            {{- if and $v.syncCatalog.enabled $v.syncCatalog.toK8S }}
            - -export-services
            - -export-prefix={{ $v.syncCatalog.k8sPrefix | default "" }}
            {{- end }}
            {{- range $v.gateways }}
            - -{{ .kind }}-gateway={{ .name }}
            {{- if eq (dig "wanAddress" "source" "" .) "Static" }}
            - "-mesh-gateway-wan-address=[{{ .wanAddress.static }}]:{{ .wanAddress.port }}"
            {{- end }}
            {{- end }}
            {{- if $v.global.federation.enabled }}
            - -expose-servers
            {{- end }}
            {{- if $v.gatewayAPI.enabled }}{{ include "proconsul.gatewayFlags" $v | nindent 12 }}{{ end }}
            {{- include "proconsul.commonFlags" $v | nindent 12 }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
          resources: {{ toJson $v.controller.resources }}
          readinessProbe: {httpGet: {path: /ready, port: 8443, scheme: HTTPS}, periodSeconds: 2, timeoutSeconds: 5}
          # Until the API server no longer calls this replica.
          lifecycle: {preStop: {sleep: {seconds: 2}}}
          volumeMounts:
            {{- if $v.api.ca }}
            - {name: ca, mountPath: /consul/ca, readOnly: true}
            {{- end }}
            {{- if $hasToken }}
            - {name: token, mountPath: /consul/token, readOnly: true}
            {{- end }}
      volumes:
        {{- with $v.api.ca }}
        - {{ include "proconsul.secretVolume" (list "ca" .) }}
        {{- end }}
        {{- if $hasToken }}
        - {{ include "proconsul.secretVolume" (list "token" $v.secrets.token) }}
        {{- end }}
{{- end }}
