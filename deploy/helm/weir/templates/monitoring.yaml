{{- $all := dict "root" . -}}
{{- $metrics := dict "root" . "component" "metrics" -}}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "weir.metadata" $metrics | nindent 2 }}
spec:
  clusterIP: None
  selector:
    {{- include "weir.selector" $all | nindent 4 }}
  ports: [{name: http, port: 12345}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "weir.metadata" $all | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "weir.selector" $metrics | nindent 6 }}
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      # Weir's metrics have their own label "endpoint".
      honorLabels: true
      {{- if (.Values.ingress).enabled }}
      relabelings: [{action: drop, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component], regex: writer}]
    # Behind an Ingress, the writers' metrics need the token.
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      honorLabels: true
      relabelings: [{action: keep, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component], regex: writer}]
      authorization: {credentials: {name: {{ include "weir.writerSecret" . | quote }}, key: operator-token}}
      {{- end }}
{{- end }}
{{- if .Values.alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "weir.metadata" $all | nindent 2 }}
    {{- with .Values.alerts.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- range (.Files.Get "files/alerts.yaml" | fromYaml).groups }}
    - name: {{ .name }}
      rules:
        {{- range .rules }}
        {{- if not (has .alert $.Values.alerts.disabled) }}
        {{- list . | toYaml | nindent 8 }}
        {{- end }}
        {{- end }}
    {{- end }}
{{- end }}
