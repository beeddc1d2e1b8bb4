{{- if .Values.events.enabled -}}
{{- $values := .Values.events -}}
{{- $rules := append ($values.extraRules | default list) (fromYaml "{apiGroups: [''], resources: [events], verbs: [list, watch]}") -}}
{{- $events := dict "root" . "component" "events" "values" $values "rules" $rules "sources" (include "weir.eventSources" .) -}}
{{ include "weir.account" $events }}
---
{{ include "weir.configMap" $events }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "weir.metadata" $events | nindent 2 }}
spec:
  # Two pods would send every event twice.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "weir.selector" $events | nindent 6 }}
  template:
    {{- include "weir.pod" $events | nindent 4 }}
{{- if not $values.persistence.enabled }}
        - {name: state, emptyDir: {}}
{{- else }}
        - {name: state, persistentVolumeClaim: {claimName: {{ include "weir.name" . }}-events}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "weir.metadata" $events | nindent 2 }}
  # It can contain undelivered events.
  annotations: {helm.sh/resource-policy: keep}
spec:
  {{- include "weir.claimSpec" $values.persistence | nindent 2 }}
{{- end }}
{{- end }}
