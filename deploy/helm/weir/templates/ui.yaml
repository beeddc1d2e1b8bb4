{{- $ui := dict "root" . "component" "ui" -}}
{{- $ingress := .Values.ingress | default dict -}}
{{- if .Values.writers.replicas }}
# Unlike the writers' headless Service, this one leads only to pods that are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "weir.metadata" $ui | nindent 2 }}
spec:
  selector:
    {{- include "weir.selector" (dict "root" . "component" "writer") | nindent 4 }}
  ports: [{name: http, port: 12345}]
{{- else if $ingress.enabled }}
{{- fail "ingress.enabled needs a writer, which serves the web UI for the whole cluster: set writers.replicas" }}
{{- end }}
{{- if $ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "weir.metadata" $ui | nindent 2 }}
  {{- with $ingress.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tlsSecretName }}
  tls: [{hosts: [{{ quote $ingress.host }}], secretName: {{ quote . }}}]
  {{- end }}
  rules:
    - host: {{ required "set ingress.host, for example to weir.example.com" $ingress.host | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: {{ include "weir.name" . }}-ui, port: {name: http}}}
{{- end }}
