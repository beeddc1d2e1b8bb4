{{/* Templates for one workload take a dict with root and component: agent, events or writer. */}}

{{/* 45 characters leave room for "-writer" and the revision hash in a StatefulSet's labels. */}}
{{- define "weir.name" -}}
{{ ternary .Release.Name (printf "%s-weir" .Release.Name) (contains "weir" .Release.Name) | trunc 45 | trimSuffix "-" }}
{{- end }}

{{- define "weir.selector" -}}
app.kubernetes.io/name: weir
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
{{- with .component }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{/* Ends with the labels, so that callers can add more. */}}
{{- define "weir.metadata" -}}
name: {{ .name | default (list (include "weir.name" .root) .component | compact | join "-") }}
{{- if not .clusterScoped }}
namespace: {{ .root.Release.Namespace | quote }}
{{- end }}
labels:
  {{- include "weir.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ .root.Release.Service }}
{{- end }}

{{- define "weir.image" -}}
{{- $image := .root.Values.image -}}
{{- $repository := ternary .root.Values.writers.image.repository $image.repository (eq .component "writer") -}}
image: {{ printf "%s:%s" $repository ($image.tag | default .root.Chart.AppVersion) | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
{{- end }}

{{/* writer, host or standalone. Hosts get neither Loki's address nor its credentials. */}}
{{- define "weir.role" -}}
{{- if eq .component "writer" }}writer
{{- else if and .root.Values.writers.replicas (not .root.Values.fleet.bypass) }}host
{{- else }}standalone
{{- end }}
{{- end }}

{{/* The name changes with the role, so that a pod awaiting its replacement keeps the configuration of its role. */}}
{{- define "weir.configMapName" -}}
{{ list (include "weir.name" .root) .component (include "weir.role" .) | uniq | join "-" }}
{{- end }}

{{- define "weir.writerSecret" -}}
{{ .Values.fleet.existingSecrets.writers | default (printf "%s-writer-tokens" (include "weir.name" .)) }}
{{- end }}

{{- define "weir.hostSecret" -}}
{{ .Values.fleet.existingSecrets.hosts | default (printf "%s-host-token" (include "weir.name" .)) }}
{{- end }}

{{- define "weir.writerDomain" -}}
{{ include "weir.name" . }}-writer.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "weir.claimSpec" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ .size | quote }}}}
{{- with .storageClass }}
storageClassName: {{ . | quote }}
{{- end }}
{{- end }}
