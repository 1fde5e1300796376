{{- /* One policy for the brokers and the proxy. The probes come from the node, which no policy keeps out. */}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "plimsoll.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "plimsoll.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 7717
        {{- if .Values.exposeHttp }}
        - port: 7718
        {{- end }}
      {{- with .Values.allowFrom.clients }}
      from: {{ toJson . }}
      {{- end }}
    {{- with .Values.allowFrom.monitoring }}
    - ports: [{ port: 7718 }]
      from: {{ toJson . }}
    {{- end }}
    {{- if .Values.pair.store }}
    - ports: [{ port: 7717 }, { port: 7718 }]
      from:
        - podSelector:
            matchLabels: {{- include "plimsoll.proxyLabels" . | nindent 14 }}
    - ports: [{ port: 7717 }, { port: 7719 }]
      from:
        - podSelector:
            matchLabels: {{- include "plimsoll.brokerLabels" . | nindent 14 }}
    {{- end }}
