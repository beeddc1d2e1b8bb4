{{- /* A Job checks a copy of each configuration with the image that will run it. It has no Secret, API access or file of a node. */ -}}
{{- if (.Values.validation).enabled -}}
{{- $name := printf "%s-validate" (include "weir.name" .) -}}
{{- $workloads := list (dict "root" . "component" "agent" "values" .Values.agents "sources" (include "weir.podLogSources" .)) -}}
{{- if .Values.events.enabled -}}
{{- $workloads = append $workloads (dict "root" . "component" "events" "values" .Values.events "sources" (include "weir.eventSources" .)) -}}
{{- end -}}
{{- /* Not the agents' settings: they run as root, and tolerate nodes that are down. */ -}}
{{- $settings := .Values.events -}}
{{- if .Values.writers.replicas -}}
{{- $workloads = append $workloads (dict "root" . "component" "writer" "values" .Values.writers) -}}
{{- $settings = .Values.writers -}}
{{- end -}}
{{- $hook := dict "root" . "component" "validate" "values" (omit $settings "affinity") -}}
{{- range $workloads }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "weir.hookMetadata" (dict "root" $ "component" "validate" "name" (printf "%s-%s" $name .component)) | nindent 2 }}
    helm.sh/hook-weight: "-2"
{{ include "weir.configData" . }}
---
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "weir.hookMetadata" $hook | nindent 2 }}
    helm.sh/hook-weight: "-1"
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    {{- with (.Values.hooks).podAnnotations }}
    metadata:
      annotations: {{ toJson . }}
    {{- end }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "weir.podSettings" $hook | nindent 6 }}
      containers:
        {{- range $workloads }}
        - name: {{ .component }}
          {{- include "weir.image" . | nindent 10 }}
          resources: {{ toJson $.Values.events.resources }}
          {{- include "weir.securityContext" (list (include "weir.containerSecurityDefaults" .) $settings.securityContext) | nindent 10 }}
          terminationMessagePolicy: FallbackToLogsOnError
          args:
            - validate
            - /etc/weir/config.alloy
            - --offline
            {{- /* The flags of `weir run` that decide whether a configuration is accepted. */}}
            {{- range regexFindAll `--stability\.level[= ]\S+|--(skip-unsupported|config\.expand-env)\S*` (join " " .values.extraArgs) -1 }}
            - {{ replace " " "=" . | quote }}
            {{- end }}
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- /* A value with $(NAME) can depend on a Secret. */}}
            {{- range .values.extraEnv }}
            {{- if and .value (not (contains "$(" (toString .value))) }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
          volumeMounts:
            - {name: {{ .component }}, mountPath: /etc/weir, readOnly: true}
            - {name: tmp, mountPath: /tmp}
        {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- range $workloads }}
        - {name: {{ .component }}, configMap: {name: {{ $name }}-{{ .component }}}}
        {{- end }}
{{- end }}
