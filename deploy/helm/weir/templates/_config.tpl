{{/* The ConfigMap of a workload. Also takes its values, and its sources as text. */}}
{{- define "weir.configMap" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "weir.metadata" (dict "root" .root "component" .component "name" (include "weir.configMapName" .)) | nindent 2 }}
data:
  config.alloy: |
    {{- list .sources (include "weir.destination" .) (include "weir.alerting" .values.alerting) .values.extraConfig | compact | join "\n\n" | nindent 4 }}
  {{- with (.values.alerting).ruleGroups }}
  rules.yaml: |
    {{- dict "groups" . | toYaml | nindent 4 }}
  {{- end }}
{{- end }}

{{- define "weir.alerting" -}}
{{- with . }}{{ if or .ruleGroups .extraConfig -}}
alerting {
  {{- if .ruleGroups }}
  rule_files = ["/etc/weir/*.yaml"]
  {{- end }}
  {{- with .extraConfig }}
  {{- . | nindent 2 }}
  {{- end }}
}
{{- end }}{{ end }}
{{- end }}

{{- define "weir.podLogSources" -}}
{{ .Files.Get "files/pod-logs.alloy" }}
loki.process "pods" {
  forward_to = [loki.write.default.receiver]

  stage.{{ if .Values.agents.dockerRoot }}docker{{ else }}cri{{ end }} { }

  // The file name changes with each restart of a container, which would start a new stream.
  stage.label_drop {
    values = ["filename"]
  }
  {{- if .Values.agents.detect }}

  stage.detect { }
  {{- end }}
  {{- with .Values.agents.extraStages }}
  {{- . | nindent 2 }}
  {{- end }}
}
{{- end }}

{{- define "weir.eventSources" -}}
loki.source.kubernetes_events "cluster" {
  job_name   = "kubernetes-events"
  forward_to = [loki.write.default.receiver]
}
{{- end }}

{{- define "weir.destination" -}}
{{- $loki := .root.Values.loki -}}
{{- $custom := cat .root.Values.agents.extraStages .root.Values.agents.extraConfig $loki.extraEndpointConfig -}}
{{- if and $loki.tenants (not (or $loki.tenantLabel $loki.tenantId (contains "tenant" $custom))) -}}
{{- fail "loki.tenants is set, but no line has a tenant: set loki.tenantLabel or loki.tenantId, or add stage.tenant to agents.extraStages" -}}
{{- end -}}
loki.write "default" {
  {{- if or .sources .values.extraConfig }}
  {{- with $loki.tenantLabel }}
  tenant_label = {{ quote . }}
  {{- end }}
  {{- with $loki.tenantId }}
  tenant_id = {{ quote . }}
  {{- end }}
  {{- with $loki.externalLabels }}
  external_labels = {
    {{- range $name, $value := . }}
    {{ quote $name }} = {{ quote $value }},
    {{- end }}
  }
  {{- end }}
  {{- end }}
  {{- if ne (include "weir.role" .) "host" }}
  endpoint {
    name = "loki"
    url  = {{ required "set loki.url, for example to http://loki-gateway.loki.svc/loki/api/v1/push" $loki.url | quote }}
    {{- with $loki.otherTenants }}
    other_tenants = {{ quote . }}
    {{- end }}
    {{- with $loki.auth }}
    {{- include "weir.auth" . | nindent 4 }}
    {{- end }}
    {{- range $id, $auth := $loki.tenants }}
    tenant {
      id = {{ quote $id }}
      {{- with $auth }}
      {{- include "weir.auth" . | nindent 6 }}
      {{- end }}
    }
    {{- end }}
    {{- with $loki.extraEndpointConfig }}
    {{- . | nindent 4 }}
    {{- end }}
  }
  {{- end }}
}
{{- end }}

{{- define "weir.auth" -}}
{{- $file := printf "/etc/weir-credentials/%s/%s" .secretName .secretKey | quote -}}
{{- if .username -}}
basic_auth {
  username      = {{ quote .username }}
  password_file = {{ $file }}
}
{{- else -}}
bearer_token_file = {{ $file }}
{{- end }}
{{- end }}
