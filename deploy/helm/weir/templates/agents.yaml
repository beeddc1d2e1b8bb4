{{- $values := .Values.agents -}}
{{- $rules := $values.extraRules | default list -}}
{{- if include "weir.discoversPods" . -}}
{{- $rules = append $rules (fromYaml "{apiGroups: [''], resources: [pods], verbs: [list, watch]}") -}}
{{- end -}}
{{- $positions := include "weir.promtailPositions" . -}}
{{- $needs := list (include "weir.discoversPods" .) $positions $values.dockerRoot -}}
{{- if not (has (toString (($values.updateStrategy).rollingUpdate).maxSurge) (list "<nil>" "0" "0%")) -}}
{{- fail "agents.updateStrategy cannot have maxSurge, because two agents cannot share a node's state: use maxUnavailable" -}}
{{- end -}}
{{- $agent := dict "root" . "component" "agent" "values" $values "rules" $rules "needs" $needs "sources" (include "weir.podLogSources" .) -}}
{{ include "weir.account" $agent }}
---
{{ include "weir.configMap" $agent }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- include "weir.metadata" $agent | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "weir.selector" $agent | nindent 6 }}
  updateStrategy:
    {{- $values.updateStrategy | default (fromYaml "rollingUpdate: {maxUnavailable: 10%}") | toYaml | nindent 4 }}
  template:
    {{- include "weir.pod" $agent | nindent 4 }}
        - {name: logs, hostPath: {path: /var/log}}
        {{- with $positions }}
        {{- /* The folder is missing on a node that is new or has rebooted. */}}
        - {name: promtail-positions, hostPath: {path: {{ dir . | quote }}, type: DirectoryOrCreate}}
        {{- end }}
        {{- with $values.dockerRoot }}
        - {name: docker-logs, hostPath: {path: {{ printf "%s/containers" . | clean | quote }}, type: Directory}}
        {{- end }}
        - name: state
          hostPath:
            path: {{ $values.hostPath | default (printf "/var/lib/weir-helm/%s/%s" .Release.Namespace .Release.Name) | quote }}
            type: DirectoryOrCreate
{{- if $values.extraPorts }}
{{- $service := $values.service | default dict }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "weir.metadata" $agent | nindent 2 }}
  {{- with $service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- range $name, $value := omit $service "annotations" }}
  {{ $name }}: {{ toJson $value }}
  {{- end }}
  selector:
    {{- include "weir.selector" $agent | nindent 4 }}
  ports:
    {{- range $values.extraPorts }}
    - {{ omit . "hostPort" | toJson }}
    {{- end }}
{{- end }}
