{{- if .Values.networkPolicy.enabled -}}
{{- $all := dict "root" . -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "weir.metadata" $all | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "weir.selector" $all | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 12346}]
      from:
        - podSelector:
            matchLabels:
              {{- include "weir.selector" $all | nindent 14 }}
    - ports: [{port: 12348}]
      from:
        - podSelector:
            matchLabels:
              {{- include "weir.selector" (dict "root" . "component" "writer") | nindent 14 }}
    {{- with .Values.networkPolicy.httpFrom }}
    - ports: [{port: 12345}]
      from: {{ toJson . }}
    {{- end }}
    {{- range .Values.agents.extraPorts }}
    - ports: [{{ pick . "port" "protocol" | toJson }}]
    {{- end }}
    {{- with .Values.networkPolicy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
