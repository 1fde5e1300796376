apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "plimsoll.labels" . | nindent 4 }}
spec:
  {{- if .Values.pair.store }}
  selector: {{- include "plimsoll.proxyLabels" . | nindent 4 }}
  {{- else }}
  selector: {{- include "plimsoll.brokerLabels" . | nindent 4 }}
  {{- end }}
  ports:
    - { name: clients, port: 7717 }
    {{- if .Values.exposeHttp }}
    - { name: http, port: 7718 }
    {{- end }}
---
# Gives each broker the host name that Kafka's clients and the other broker are told.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-pods
  labels: {{- include "plimsoll.brokerLabels" . | nindent 4 }}
spec:
  clusterIP: None
  # A standby gets ready only after the two have found each other.
  publishNotReadyAddresses: true
  selector: {{- include "plimsoll.brokerLabels" . | nindent 4 }}
  ports:
    - { name: clients, port: 7717 }
    - { name: http, port: 7718 }
