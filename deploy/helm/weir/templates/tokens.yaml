{{- /* A Job creates the fleet's Secrets. They are not part of the release, so no upgrade or uninstall changes the key. */ -}}
{{- if and .Values.writers.replicas (not .Values.fleet.existingSecrets) -}}
{{- $name := include "weir.name" . -}}
{{- $writerSecret := include "weir.writerSecret" . -}}
{{- $hostSecret := include "weir.hostSecret" . -}}
{{- $hook := dict "root" . "component" "tokens" "values" (omit .Values.writers "affinity") -}}
{{- $claim := printf "state-%s-writer-0" $name -}}
{{- if and (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim) (not (lookup "v1" "Secret" .Release.Namespace $writerSecret)) -}}
{{- fail (printf "the volume %s belongs to an existing fleet, but the Secret %s is missing: restore it, set fleet.existingSecrets, or delete the writers' volumes to create a new fleet" $claim $writerSecret) -}}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "weir.hookMetadata" $hook | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "weir.hookMetadata" $hook | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [{{ $writerSecret }}]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, update], resourceNames: [{{ $hostSecret }}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "weir.hookMetadata" $hook | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-tokens}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-tokens, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "weir.hookMetadata" $hook | nindent 2 }}
    helm.sh/hook-weight: "1"
spec:
  backoffLimit: 2
  template:
    {{- with (.Values.hooks).podAnnotations }}
    metadata:
      annotations: {{ toJson . }}
    {{- end }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}-tokens
      {{- include "weir.podSettings" $hook | nindent 6 }}
      containers:
        - name: weir
          {{- include "weir.containerSettings" $hook | nindent 10 }}
          args:
            - cluster
            - prepare-secrets
            - {{ $writerSecret }}
            - {{ $hostSecret }}
            # Nodes learn about further writers from these two.
            - --address={{ $name }}-writer-0.{{ include "weir.writerDomain" . }}
            - --address={{ $name }}-writer-1.{{ include "weir.writerDomain" . }}
            - --ephemeral={{ .Values.fleet.ephemeral }}
{{- end }}
