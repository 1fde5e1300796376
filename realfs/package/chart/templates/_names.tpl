{{- define "plimsoll.labels" -}}
app.kubernetes.io/name: plimsoll
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "plimsoll.brokerLabels" -}}
{{ include "plimsoll.labels" . }}
app.kubernetes.io/component: broker
{{- end }}

{{- define "plimsoll.proxyLabels" -}}
{{ include "plimsoll.labels" . }}
app.kubernetes.io/component: proxy
{{- end }}

{{/* What follows a broker's name in its host name. */}}
{{- define "plimsoll.domain" -}}
{{ .Release.Name }}-pods.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "plimsoll.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}
