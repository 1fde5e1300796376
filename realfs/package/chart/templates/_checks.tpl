{{/* Refuses values that would fail only in the cluster, or would do harm there. */}}
{{- define "plimsoll.checks" }}
{{- $name := .Release.Name }}
{{- if not (regexMatch "^[a-z][a-z0-9-]*$" $name) }}
  {{- fail "the release's name becomes a service's: begin it with a letter, and use no dot" }}
{{- end }}
{{- if not (or .Values.secret .Values.insecure) }}
  {{- fail "set secret to a Secret with users, tls.crt and tls.key, or set insecure=true" }}
{{- end }}
{{- if and .Values.tlsSecret (not .Values.secret) }}
  {{- fail "tlsSecret needs secret too, with the users" }}
{{- end }}
{{- if and .Values.pair.credentials (not .Values.pair.store) }}
  {{- fail "pair.credentials is set, and pair.store is not; set both for a pair, or neither" }}
{{- end }}
{{- $ofStorage := list "data" "copy" "from" "standby" "pair" }}
{{- $ofNetwork := list "listen" "pair-listen" "http" "advertise" "insecure" "users" "tls-cert" "tls-key" }}
{{- range concat $ofStorage $ofNetwork }}
  {{- if hasKey $.Values.settings . }}
    {{- fail (printf "the chart chooses settings.%s; take it out" .) }}
  {{- end }}
{{- end }}
{{- /* Only for a clearer message: layout.yaml refuses this also where lookup finds nothing. */}}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int }}
{{- if and (eq $before 2) (not .Values.pair.store) }}
  {{- fail "this release is a pair, and its first pod may be the standby; keep pair.store" }}
{{- end }}
{{- end }}
