{{/* The pod template of a workload. Also takes its values and its ClusterRole rules. */}}
{{- define "weir.pod" -}}
{{- $name := printf "%s-%s" (include "weir.name" .root) .component -}}
{{- $role := include "weir.role" . -}}
{{- $isAgent := eq .component "agent" -}}
{{- $credentials := include "weir.credentials" . | fromJson -}}
{{- /* kubectl drain refuses a pod with an emptyDir, so a pod with a persistent volume keeps /tmp there. */ -}}
{{- $hasClaim := or (eq .component "writer") (and (eq .component "events") .values.persistence.enabled) -}}
{{- $hasIngress := and (eq $role "writer") (.root.Values.ingress).enabled -}}
metadata:
  labels:
    {{- merge (include "weir.selector" . | fromYaml) (.values.podLabels | default dict) | toYaml | nindent 4 }}
  annotations:
    kubectl.kubernetes.io/default-container: weir
    {{- with .values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  serviceAccountName: {{ include "weir.accountName" . }}
  automountServiceAccountToken: {{ not (empty (or .rules (.values.serviceAccount).name)) }}
  enableServiceLinks: false
  # Longer than drain_timeout, so that pushes in flight finish.
  terminationGracePeriodSeconds: 45
  {{- include "weir.podSettings" . | nindent 2 }}
  {{- if eq $role "writer" }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "weir.selector" . | nindent 10 }}
  {{- if .values.dnsCacheSeconds }}
  # A writer must not take over work while its name still resolves to the previous pod.
  initContainers:
    - name: wait-for-dns
      command: [sleep, {{ quote .values.dnsCacheSeconds }}]
      {{- include "weir.containerSettings" . | nindent 6 }}
  {{- end }}
  {{- end }}
  containers:
    - name: weir
      {{- include "weir.containerSettings" . | nindent 6 }}
      args:
        - run
        - /etc/weir/config.alloy
        - --config.watch
        {{- /* With fsGroup, the root of the volume is open to the group. */}}
        - --storage.path=/var/lib/weir{{ if not $isAgent }}/node{{ end }}
        - --server.http.listen-addr=0.0.0.0:12345
        {{- /* Metrics name tenants and endpoints, so behind an Ingress they need the token too. */}}
        {{- if $hasIngress }}
        {{- include "weir.flag" (list . "--server.http.allowed-hosts" .root.Values.ingress.host) }}
        {{- else }}
        - --server.http.metrics-public
        {{- end }}
        {{- /* A line is copied by the pod that collects it. */}}
        {{- if and (.root.Values.store).copy (or (ne $role "writer") .values.extraConfig) }}
        {{- include "weir.flag" (list . "--store.copy" .root.Values.store.copy) }}
        {{- include "weir.flag" (list . "--store.max-bytes" (.root.Values.store.maxBytes | default "1GiB" | trimSuffix "B" | printf "%sB")) }}
        {{- end }}
        {{- if eq $role "standalone" }}
        - --cluster.standalone-without-token
        {{- else }}
        - --cluster.token-file=/etc/weir-tokens/token
        {{- end }}
        {{- if eq $role "writer" }}
        - --cluster.advertise-addr=$(POD_NAME).{{ include "weir.writerDomain" .root }}
        {{- else }}
        - --cluster.node-name={{ ternary "$(NODE_NAME)" $name $isAgent }}
        {{- end }}
        {{- with .values.extraArgs }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      env:
        - name: NODE_NAME
          valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        {{- if eq $role "writer" }}
        - name: WEIR_TOKEN
          valueFrom: {secretKeyRef: {name: {{ include "weir.writerSecret" .root | quote }}, key: operator-token}}
        {{- end }}
        {{- if (.values.alerting).urlSecret }}
        {{- /* A missing Secret must not stop delivery. The reference then stays unexpanded, and Weir reports that. */}}
        - name: NOTIFY_URL_SECRET
          valueFrom: {secretKeyRef: {{ merge (dict "optional" true) .values.alerting.urlSecret | toJson }}}
        - {name: WEIR_NOTIFY_URL, value: $(NOTIFY_URL_SECRET)}
        - {name: WEIR_NOTIFY_TYPE, value: {{ .values.alerting.type | default "" | quote }}}
        {{- end }}
        {{- with (.values.alerting).notifyOn }}
        - {name: WEIR_NOTIFY_ON, value: {{ join "," . | quote }}}
        {{- end }}
        {{- with .values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .values.envFrom }}
      envFrom: {{ toJson . }}
      {{- end }}
      ports:
        - {name: http, containerPort: 12345}
        {{- range .values.extraPorts }}
        - {{ set (pick . "name" "protocol" "hostPort") "containerPort" .port | toJson }}
        {{- end }}
        {{- if eq $role "writer" }}
        - {name: hosts, containerPort: 12346}
        - {name: actors, containerPort: 12348}
        {{- end }}
      startupProbe: {httpGet: {path: /-/ready, port: http}, periodSeconds: 2, failureThreshold: 300}
      readinessProbe: {httpGet: {path: /-/ready, port: http}, timeoutSeconds: 5}
      livenessProbe: {httpGet: {path: /-/ready, port: http}, timeoutSeconds: 5, failureThreshold: 6}
      volumeMounts:
        - {name: config, mountPath: /etc/weir, readOnly: true}
        - {name: state, mountPath: /var/lib/weir}
        {{- if $hasClaim }}
        - {name: state, mountPath: /tmp, subPath: tmp}
        {{- else }}
        - {name: tmp, mountPath: /tmp}
        {{- end }}
        {{- if $isAgent }}
        - {name: logs, mountPath: /var/log, readOnly: true}
        {{- if include "weir.promtailPositions" .root }}
        - {name: promtail-positions, mountPath: /run/promtail, readOnly: true}
        {{- end }}
        {{- with .values.dockerRoot }}
        {{- /* The links in /var/log/pods name the node's path, so the mount has the same one. */}}
        - {name: docker-logs, mountPath: {{ printf "%s/containers" . | clean | quote }}, readOnly: true}
        {{- end }}
        {{- end }}
        {{- if ne $role "standalone" }}
        - {name: tokens, mountPath: /etc/weir-tokens, readOnly: true}
        {{- end }}
        {{- if $credentials }}
        - {name: credentials, mountPath: /etc/weir-credentials, readOnly: true}
        {{- end }}
        {{- with .values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - {name: config, configMap: {name: {{ include "weir.configMapName" . }}}}
    {{- if not $hasClaim }}
    - {name: tmp, emptyDir: {}}
    {{- end }}
    {{- if ne $role "standalone" }}
    - name: tokens
      secret:
        secretName: {{ include (printf "weir.%sSecret" $role) .root | quote }}
        defaultMode: 0440
    {{- end }}
    {{- if $credentials }}
    - name: credentials
      projected:
        defaultMode: 0440
        # Optional, so that a missing Secret stops only its tenant.
        sources:
          {{- range $path, $auth := $credentials }}
          - secret:
              name: {{ quote $auth.secretName }}
              optional: true
              items: [{key: {{ quote $auth.secretKey }}, path: {{ quote $path }}}]
          {{- end }}
    {{- end }}
    {{- with .values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- /* Callers append their own volumes. */}}
{{- end }}

{{/* Takes a list of a workload, a flag and its value. Weir rejects a repeated flag, so one in extraArgs wins. */}}
{{- define "weir.flag" -}}
{{- $flag := index . 1 -}}
{{- if not (contains $flag (toJson (first .).values.extraArgs)) }}
        - {{ $flag }}={{ last . }}
{{- end }}
{{- end }}

{{/* Takes a list of the defaults, as YAML, and the user's fields. A field replaces its default, and null removes it. */}}
{{- define "weir.securityContext" -}}
{{- $context := first . | fromYaml -}}
{{- range $key, $value := last . -}}
{{- $_ := set $context $key $value -}}
{{- if kindIs "invalid" $value }}{{ $_ = unset $context $key }}{{ end -}}
{{- end -}}
securityContext: {{ toJson $context }}
{{- end }}

{{- define "weir.podSecurityDefaults" -}}
seccompProfile: {type: RuntimeDefault}
{{- if eq .component "agent" }}
# Only root can read the pod logs.
runAsUser: 0
runAsGroup: 0
{{- else }}
runAsNonRoot: true
runAsUser: 1654
runAsGroup: 1654
fsGroup: 1654
# Otherwise the kubelet opens Weir's files to the group at every start.
fsGroupChangePolicy: OnRootMismatch
{{- end }}
{{- end }}

{{- define "weir.containerSecurityDefaults" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{- define "weir.podSettings" -}}
{{ include "weir.securityContext" (list (include "weir.podSecurityDefaults" .) .values.podSecurityContext) }}
{{- with .root.Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- $placement := pick .values "nodeSelector" "affinity" "tolerations" "priorityClassName" }}
{{- if eq .component "agent" }}
{{- $_ := set $placement "affinity" (include "weir.agentAffinity" .values.affinity | fromJson) }}
{{- end }}
{{- range $key, $value := $placement }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes the agents' affinity, and adds to it that they avoid virtual nodes, which cannot run a DaemonSet's pods. */}}
{{- define "weir.agentAffinity" -}}
{{- $affinity := deepCopy (. | default dict) -}}
{{- $nodes := $affinity.nodeAffinity | default dict -}}
{{- $terms := ($nodes.requiredDuringSchedulingIgnoredDuringExecution).nodeSelectorTerms | default (list dict) -}}
{{- range $term := $terms -}}
{{- range $key, $value := dict "eks.amazonaws.com/compute-type" "fargate" "type" "virtual-kubelet" -}}
{{- $rule := dict "key" $key "operator" "NotIn" "values" (list $value) -}}
{{- $_ := set $term "matchExpressions" (append ($term.matchExpressions | default list) $rule) -}}
{{- end -}}
{{- end -}}
{{- $_ := set $nodes "requiredDuringSchedulingIgnoredDuringExecution" (dict "nodeSelectorTerms" $terms) -}}
{{- set $affinity "nodeAffinity" $nodes | toJson -}}
{{- end }}

{{- define "weir.containerSettings" -}}
{{ include "weir.image" . }}
resources: {{ toJson .values.resources }}
{{ include "weir.securityContext" (list (include "weir.containerSecurityDefaults" .) .values.securityContext) }}
{{- end }}

{{/* The ServiceAccount of a workload, with a ClusterRole if it has rules. */}}
{{- define "weir.account" -}}
{{- $account := include "weir.accountName" . -}}
{{- $role := dict "root" .root "component" .component "clusterScoped" true "name" (printf "%s-%s.%s" (include "weir.name" .root) .component .root.Release.Namespace) -}}
{{- if dig "create" true (.values.serviceAccount | default dict) -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "weir.metadata" (dict "root" .root "component" .component "name" $account) | nindent 2 }}
  {{- with (.values.serviceAccount).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}
{{- if .rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "weir.metadata" $role | nindent 2 }}
rules:
  {{- toYaml .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "weir.metadata" $role | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role.name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote .root.Release.Namespace }}}
{{- end }}
{{- end }}
