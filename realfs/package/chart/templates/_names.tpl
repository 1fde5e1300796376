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

{{- define "plimsoll.podSecurity" -}}
runAsNonRoot: true
{{- /* OpenShift gives a pod the ids of its namespace, and refuses others. Elsewhere the image would run as root. */}}
{{- if not (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
runAsUser: 10717
runAsGroup: 10717
fsGroup: 10717
{{- end }}
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{- define "plimsoll.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}
