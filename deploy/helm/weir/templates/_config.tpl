{{/* The ConfigMap of a workload. Also takes its values, and its sources as text. */}}
{{- define "weir.configMap" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "weir.metadata" (dict "root" .root "component" .component "name" (include "weir.configMapName" .)) | nindent 2 }}
{{ include "weir.configData" . }}
{{- end }}

{{- define "weir.configData" -}}
data:
  config.alloy: |
    {{- list .sources (include "weir.destination" .) (include "weir.alerting" .values.alerting) (include "weir.extraConfig" .) | compact | join "\n\n" | nindent 4 }}
  {{- with (.values.alerting).ruleGroups }}
  rules.yaml: |
    {{- dict "groups" . | toYaml | nindent 4 }}
  {{- end }}
{{- end }}

{{/*
A writer warns about labels and tenants in its loki.write, because they do not apply to the lines of hosts.
The lines that it collects itself get them from relabeling rules instead, in the order in which loki.write applies them.
*/}}
{{- define "weir.extraConfig" -}}
{{- $text := .values.extraConfig | default "" -}}
{{- $loki := .root.Values.loki -}}
{{- $tenant := include "weir.text" $loki.tenantId -}}
{{- $receiver := "loki.write.default.receiver" -}}
{{- if and (eq .component "writer") (contains $receiver $text) (or $loki.externalLabels $loki.tenantLabel $tenant) -}}
{{ replace $receiver "loki.relabel.writer_defaults.receiver" $text }}

loki.relabel "writer_defaults" {
  forward_to = [{{ $receiver }}]
  {{- range $name, $value := $loki.externalLabels }}
  {{- include "weir.rule" (dict "source_labels" (list $name) "regex" "^$" "target_label" $name "replacement" (replace "$" "$$" $value)) }}
  {{- end }}
  {{- with $loki.tenantLabel }}
  {{- include "weir.rule" (dict "source_labels" (list "__tenant_id__" .) "regex" ";(.+)" "target_label" "__tenant_id__") }}
  {{- end }}
  {{- with $tenant }}
  {{- include "weir.rule" (dict "source_labels" (list "__tenant_id__") "regex" "^$" "target_label" "__tenant_id__" "replacement" .) }}
  {{- end }}
}
{{- else -}}
{{ $text }}
{{- end -}}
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

{{/* Not empty if the events pod watches workloads. */}}
{{- define "weir.watchesWorkloads" -}}
{{- if and .Values.events.enabled (.Values.events.workloads).enabled }}true{{ end -}}
{{- end }}

{{- define "weir.eventSources" -}}
loki.source.kubernetes_events "cluster" {
  job_name   = "kubernetes-events"
  forward_to = [loki.write.default.receiver]
  {{- if include "weir.watchesWorkloads" . }}

  workloads {
    agents = "{{ .Release.Namespace }}/{{ include "weir.name" . }}-agent"
  }
  {{- end }}
}
{{- end }}

{{- define "weir.destination" -}}
{{- $loki := .root.Values.loki -}}
{{- $custom := cat .root.Values.agents.extraStages .root.Values.agents.extraConfig $loki.extraEndpointConfig -}}
{{- if and $loki.tenants (not (or $loki.tenantLabel $loki.tenantId (contains "tenant" $custom))) -}}
{{- fail "loki.tenants is set, but no line has a tenant: set loki.tenantLabel or loki.tenantId, or add stage.tenant to agents.extraStages" -}}
{{- end -}}
loki.write "default" {
  {{- /* Labels and tenants are applied where lines are collected. For a writer, see weir.extraConfig. */}}
  {{- if ne .component "writer" }}
  {{- with $loki.tenantLabel }}
  tenant_label = {{ quote . }}
  {{- end }}
  {{- with include "weir.text" $loki.tenantId }}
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
  username      = {{ include "weir.text" .username | quote }}
  password_file = {{ $file }}
}
{{- else -}}
bearer_token_file = {{ $file }}
{{- end }}
{{- end }}
