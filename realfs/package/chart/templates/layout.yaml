{{- /*
A pair must not become one broker: the first pod may lack the newest messages. Argo CD and `helm template` can't look
at the cluster, so the cluster itself refuses. A pair makes this ConfigMap immutable, and a lone broker needs a key
that it then lacks.
*/}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-layout
  labels: {{- include "plimsoll.labels" . | nindent 4 }}
  annotations:
    # Argo CD applies this first, and so stops before it touches the pods.
    argocd.argoproj.io/sync-wave: "-1"
    # It describes the volumes, and so outlasts `helm uninstall` with them.
    helm.sh/resource-policy: keep
{{- if .Values.pair.store }}
immutable: true
data:
  is-a-pair: keep pair.store
{{- else }}
data:
  was-never-a-pair: "true"
{{- end }}
