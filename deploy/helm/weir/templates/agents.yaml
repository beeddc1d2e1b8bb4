{{- $values := .Values.agents -}}
{{- $agent := dict "root" . "component" "agent" "values" $values "rules" $values.extraRules "sources" (include "weir.podLogSources" .) -}}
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
    rollingUpdate: {maxUnavailable: 10%}
  template:
    {{- include "weir.pod" $agent | nindent 4 }}
        - {name: logs, hostPath: {path: /var/log}}
        {{- with $values.dockerRoot }}
        - {name: docker-logs, hostPath: {path: {{ printf "%s/containers" . | clean | quote }}, type: Directory}}
        {{- end }}
        - name: state
          hostPath:
            path: {{ $values.hostPath | default (printf "/var/lib/weir-helm/%s/%s" .Release.Namespace .Release.Name) | quote }}
            type: DirectoryOrCreate
