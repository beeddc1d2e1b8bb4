{{/* Templates for one workload take a dict with root and component: agent, events or writer. */}}
{{/* With --reuse-values, Helm ignores the new values.yaml. So any value that a release has added can be absent. */}}

{{/* 45 characters leave room for "-writer" and the revision hash in a StatefulSet's labels. */}}
{{- define "weir.name" -}}
{{- $chart := .Values.nameOverride | default "weir" -}}
{{- $name := ternary .Release.Name (printf "%s-%s" .Release.Name $chart) (contains $chart .Release.Name) -}}
{{ .Values.fullnameOverride | default $name | trunc 45 | trimSuffix "-" }}
{{- end }}

{{- define "weir.selector" -}}
app.kubernetes.io/name: {{ .root.Values.nameOverride | default "weir" }}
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
{{- $own := ternary .root.Values.writers.image $image (eq .component "writer") -}}
{{- $repository := $own.repository -}}
{{- $registry := (.root.Values.global).imageRegistry -}}
{{- /* As in Docker, the first part is a registry if it has a dot or a port, or is localhost. */ -}}
{{- if and $registry (not (regexMatch "^([^/]*[.:][^/]*|localhost)/" $repository)) -}}
{{- $repository = printf "%s/%s" (trimSuffix "/" $registry) $repository -}}
{{- end -}}
{{- $tagged := printf "%s:%s" $repository ($image.tag | default .root.Chart.AppVersion) -}}
image: {{ list $tagged $own.digest | compact | join "@" | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
{{- end }}

{{/* writer, host or standalone. Hosts get neither Loki's address nor its credentials. */}}
{{- define "weir.role" -}}
{{- if eq .component "writer" }}writer
{{- else if and .root.Values.writers.replicas (not .root.Values.fleet.bypass) }}host
{{- else }}standalone
{{- end }}
{{- end }}

{{/*
Running pods reload their ConfigMap. Its name therefore changes with everything that a configuration needs from its
pod, so that a pod awaiting its replacement keeps a configuration that it can run. Also takes the workload's own needs.
*/}}
{{- define "weir.configMapName" -}}
{{- $needs := pick .values "extraRules" "extraEnv" "envFrom" "extraVolumes" "extraVolumeMounts" -}}
{{- $_ := set $needs "credentials" (include "weir.credentials" . | fromJson | keys | sortAlpha) -}}
{{- $_ = set $needs "own" (.needs | default list | compact) -}}
{{- range $name, $value := $needs }}{{ if not $value }}{{ $_ = unset $needs $name }}{{ end }}{{ end -}}
{{ list (include "weir.name" .root) .component | join "-" }}
{{- if ne .component "writer" }}-{{ include "weir.role" . }}{{ end }}
{{- with $needs }}-{{ toJson . | sha256sum | trunc 8 }}{{ end }}
{{- end }}

{{/* The credentials for Loki that a pod mounts, as JSON, by their path. */}}
{{- define "weir.credentials" -}}
{{- $credentials := dict -}}
{{- if ne (include "weir.role" .) "host" -}}
{{- range append (values .root.Values.loki.tenants) .root.Values.loki.auth | compact -}}
{{- $_ := set $credentials (printf "%s/%s" .secretName .secretKey) (pick . "secretName" "secretKey") -}}
{{- end -}}
{{- end -}}
{{ toJson $credentials }}
{{- end }}

{{- define "weir.accountName" -}}
{{- $account := .values.serviceAccount | default dict -}}
{{- if not (or $account.name (dig "create" true $account)) -}}
{{- fail "serviceAccount.create is false: set serviceAccount.name to an existing account" -}}
{{- end -}}
{{ $account.name | default (printf "%s-%s" (include "weir.name" .root) .component) }}
{{- end }}

{{/* Takes a scalar. Helm reads numbers as floats, and would print 1234567 as 1.234567e+06. */}}
{{- define "weir.text" -}}
{{- if kindIs "float64" . }}{{ toJson . }}{{ else if not (kindIs "invalid" .) }}{{ . }}{{ end -}}
{{- end }}

{{- define "weir.hookMetadata" -}}
{{ include "weir.metadata" . }}
annotations:
  helm.sh/hook: pre-install,pre-upgrade
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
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
