{{- if and (not .Values.writers.replicas) (.Values.writers.alerting | default dict | values | compact) -}}
{{- fail "writers.alerting needs writers: set writers.replicas, or use events.alerting" -}}
{{- end -}}
{{- if .Values.writers.replicas -}}
{{- $values := .Values.writers -}}
{{- $writer := dict "root" . "component" "writer" "values" $values "rules" $values.extraRules -}}
{{ include "weir.account" $writer }}
---
{{ include "weir.configMap" $writer }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "weir.metadata" $writer | nindent 2 }}
spec:
  replicas: {{ $values.replicas }}
  serviceName: {{ include "weir.name" . }}-writer
  podManagementPolicy: Parallel
  {{- with $values.updateStrategy }}
  updateStrategy: {{ toJson . }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "weir.selector" $writer | nindent 6 }}
  template:
    {{- include "weir.pod" $writer | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        {{- include "weir.claimSpec" $values.persistence | nindent 8 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "weir.metadata" $writer | nindent 2 }}
spec:
  clusterIP: None
  # Writers must reach each other while they start and stop.
  publishNotReadyAddresses: true
  selector:
    {{- include "weir.selector" $writer | nindent 4 }}
  ports:
    - {name: http, port: 12345}
    - {name: hosts, port: 12346}
    - {name: actors, port: 12348}
{{- if $values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "weir.metadata" $writer | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "weir.selector" $writer | nindent 6 }}
{{- end }}
{{- end }}
