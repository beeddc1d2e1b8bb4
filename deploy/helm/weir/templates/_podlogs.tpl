{{/*
The source of pod logs. These templates take the root.
Read positions belong to the component's name and the file's path, not to labels. Every variant therefore reads
/var/log/pods with loki.source.file "pods", and a change from one to another sends nothing twice.
*/}}

{{/* Not empty if the agents need their node's pods from the API. */}}
{{- define "weir.discoversPods" -}}
{{- $logs := .Values.agents.podLogs | default dict -}}
{{- if or .Values.agents.preset $logs.labels $logs.excludeAnnotations $logs.extraRelabelConfigs }}true{{ end -}}
{{- end }}

{{/*
Not empty if a pod's labels or annotations may decide whether its lines are sent, or to which tenant. They are unknown
for a pod that was deleted before an agent saw it, so its log is then reported as a gap instead of being read.
*/}}
{{- define "weir.choosesPodsByMetadata" -}}
{{- $logs := .Values.agents.podLogs | default dict -}}
{{- $known := list "namespace" "pod" "container" "node" "node_name" "__meta_kubernetes_namespace" "__meta_kubernetes_pod_name" "__meta_kubernetes_pod_container_name" "__meta_kubernetes_pod_node_name" -}}
{{- if $logs.excludeAnnotations }}true{{ end -}}
{{- if not (has (.Values.loki.tenantLabel | default "namespace") $known) }}true{{ end -}}
{{- if regexMatch `stage\.(match|tenant)|(?s)stage\.drop.*source` (.Values.agents.extraStages | default "") }}true{{ end -}}
{{- range keys ($logs.labels | default dict) }}{{ if or (has . $known) (hasPrefix "__" .) }}true{{ end }}{{ end -}}
{{- range $logs.extraRelabelConfigs -}}
{{- $action := .action | default "replace" | lower -}}
{{- $target := .target_label | default "" -}}
{{- if hasSuffix "equal" $action }}true
{{- else if or (has $action (list "keep" "drop")) (has $target $known) (hasPrefix "__" $target) -}}
{{- range .source_labels }}{{ if not (has . $known) }}true{{ end }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Not empty if the agents set service_name to the pod's workload. */}}
{{- define "weir.namesServices" -}}
{{- $chosen := (.Values.agents.podLogs | default dict).workloadAsServiceName -}}
{{- if kindIs "bool" $chosen | ternary $chosen (empty .Values.agents.preset) }}true{{ end -}}
{{- end }}

{{/* The path of Promtail's positions on the node. Empty if they are not imported. */}}
{{- define "weir.promtailPositions" -}}
{{- if .Values.agents.preset }}{{ dig "promtailPositions" "/run/promtail/positions.yaml" .Values.agents }}{{ end -}}
{{- end }}

{{- define "weir.podLogSources" -}}
{{- $agents := .Values.agents -}}
{{- $logs := $agents.podLogs | default dict -}}
{{- if dig "enabled" true $logs -}}
{{ include (include "weir.discoversPods" . | empty | ternary "weir.podsFromPaths" "weir.podsFromApi") . | trim }}

{{ include "weir.podStages" . }}
{{- else if or (values $logs | compact) $agents.extraStages $agents.detect -}}
{{- fail "agents.podLogs.enabled is false, so the rest of agents.podLogs, agents.extraStages and agents.detect would be ignored: move them to your source in agents.extraConfig" -}}
{{- end -}}
{{- end }}

{{- define "weir.podsFromPaths" -}}
{{- $source := .Files.Get "files/pod-logs.alloy" -}}
{{- $logs := .Values.agents.podLogs | default dict -}}
{{- if or $logs.excludeNamespaces (include "weir.namesServices" .) -}}
{{ $source | replace "discovery.relabel.pods.output" "discovery.relabel.included_pods.output" }}
discovery.relabel "included_pods" {
  targets = discovery.relabel.pods.output
  {{- with $logs.excludeNamespaces }}
  {{- include "weir.rule" (dict "action" "drop" "source_labels" (list "namespace") "regex" (join "|" .)) }}
  {{- end }}
  {{- if include "weir.namesServices" . }}
  {{- include "weir.serviceNameRule" . }}
  {{- end }}
}
{{- else -}}
{{ $source }}
{{- end -}}
{{- end }}

{{- define "weir.podsFromApi" -}}
{{- $logs := .Values.agents.podLogs | default dict -}}
{{- $rules := .Files.Get "files/pod-rules.yaml" | fromYaml -}}
discovery.kubernetes "node_pods" {
  role = "pod"

  selectors {
    role  = "pod"
    field = "spec.nodeName=" + sys.env("NODE_NAME")
  }

  pod_logs {
    read_unknown       = {{ include "weir.choosesPodsByMetadata" . | empty }}
    exclude_namespaces = {{ $logs.excludeNamespaces | default list | toStrings | toJson }}
  }
}

discovery.relabel "pods" {
  targets = discovery.kubernetes.node_pods.targets
  {{- with $logs.excludeNamespaces }}
  {{- include "weir.rule" (dict "action" "drop" "source_labels" (list "__meta_kubernetes_namespace") "regex" (join "|" .)) }}
  {{- end }}
  {{- range $name, $value := $logs.excludeAnnotations }}
  {{- $source := include "weir.podMetaLabel" (print "annotation_" $name) }}
  {{- include "weir.rule" (dict "action" "drop" "source_labels" (list $source) "regex" (toString $value | regexQuoteMeta)) }}
  {{- end }}
  {{- range concat $rules.common (get $rules (.Values.agents.preset | default "default")) }}
  {{- include "weir.rule" . }}
  {{- end }}
  {{- if include "weir.namesServices" . }}
  {{- include "weir.serviceNameRule" . }}
  {{- end }}
  {{- /* Loki prefers these labels to the container's name. By default, a pod that gets one keeps Loki's choice. */}}
  {{- $serviceLabels := list "service" "app" "application" "app_name" "name" "app_kubernetes_io_name" }}
  {{- $isDefault := and (include "weir.namesServices" .) (not $logs.workloadAsServiceName) }}
  {{- range $target, $name := $logs.labels }}
  {{- $source := include "weir.podMetaLabel" (print "label_" $name) }}
  {{- include "weir.rule" (dict "source_labels" (list $source) "regex" "(.+)" "target_label" $target) }}
  {{- if and $isDefault (has $target $serviceLabels) }}
  {{- include "weir.rule" (dict "source_labels" (list $source) "regex" ".+" "target_label" "service_name" "replacement" "") }}
  {{- end }}
  {{- end }}
  {{- range $logs.extraRelabelConfigs }}
  {{- include "weir.rule" . }}
  {{- end }}
}

local.file_match "pods" {
  path_targets = discovery.relabel.pods.output
}

loki.source.file "pods" {
  targets    = local.file_match.pods.targets
  forward_to = [loki.process.pods.receiver]
  {{- with include "weir.promtailPositions" . }}

  // Used only for files that have no position in Weir.
  legacy_positions_file = {{ base . | printf "/run/promtail/%s" | quote }}
  {{- end }}
}
{{- end }}

{{- define "weir.podStages" -}}
loki.process "pods" {
  forward_to = [loki.write.default.receiver]

  stage.{{ if .Values.agents.dockerRoot }}docker{{ else }}cri{{ end }} { }
  {{- if not .Values.agents.preset }}

  // The file name changes with each restart of a container, which would start a new stream.
  stage.label_drop {
    values = ["filename"]
  }
  {{- end }}
  {{- if .Values.agents.detect }}

  stage.detect { }
  {{- end }}
  {{- with .Values.agents.extraStages }}
  {{- . | nindent 2 }}
  {{- end }}
}
{{- end }}

{{/*
Sets service_name to the pod's name without the suffix that a controller has added, by the patterns of PodNames.cs.
Kubernetes leaves vowels out of generated text. The name needs no API, and is also known for a pod that is gone.
*/}}
{{- define "weir.serviceNameRule" }}
{{- $random := "-[^-.aeiouy]{5}" }}
{{- $ofControllers := printf "-[^-.aeiouy]{6,10}-[^-]{5}|%s|-[0-9]{6,}|-[0-9]{1,4}" $random }}
{{- $ofJenkins := printf "(?:-[0-9]+)?(?:%s){3}" $random }}
{{- $ofArgo := printf "(?:%s|-[0-9]{10})(?:-.+)?-[0-9]{6,10}" $random }}

  rule {
    source_labels = ["pod"]
    regex         = "(.+?)(?:{{ $ofControllers }}|{{ $ofJenkins }}|{{ $ofArgo }}|-" + sys.env("NODE_NAME") + ")"
    target_label  = "service_name"
  }
{{- end }}

{{/* Takes label_NAME or annotation_NAME, and returns the label under which discovery exports it. */}}
{{- define "weir.podMetaLabel" -}}
__meta_kubernetes_pod_{{ regexReplaceAll "[^a-zA-Z0-9_]" . "_" }}
{{- end }}

{{/* Takes a relabeling rule in Prometheus' format, and returns it as a block after an empty line. */}}
{{- define "weir.rule" }}

  rule {
    {{- range $name := list "action" "source_labels" "separator" "regex" "modulus" "target_label" "replacement" }}
    {{- if hasKey $ $name }}
    {{- $value := get $ $name }}
    {{ printf "%-13s" $name }} = {{ has $name (list "source_labels" "modulus") | ternary (toJson $value) (include "weir.text" $value | quote) }}
    {{- end }}
    {{- end }}
  }
{{- end }}
