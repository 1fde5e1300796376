{{- /* A service goes by readiness, and a standby must be ready for a rolling update. So a proxy finds the primary. */}}
{{- define "plimsoll.haproxy" -}}
global
    maxconn 20000
    # By default, newer versions ask for IPv6 addresses only if there is a default route for them.
    .if version_atleast(3.3)
    dns-accept-family ipv4,ipv6
    .endif

resolvers cluster
    parse-resolv-conf
    hold valid 1s

defaults
    mode tcp
    timeout connect 2s
    # Consumers wait for long. Keepalives find the connections that are dead.
    timeout client 24d
    timeout server 24d
    option tcpka
{{ range list 7717 7718 }}
listen port-{{ . }}
    bind :{{ . }}
    # For a cluster with IPv6. Binding to :: would fail on a kernel without it.
    bind "${POD_IP}:{{ . }}"
    option httpchk GET /readyz
    timeout check 3s
    default-server check port 7718 inter 500ms rise 1 fall 2 on-marked-down shutdown-sessions
    default-server resolvers cluster resolve-prefer ipv4 init-addr none
    server first {{ $.Release.Name }}-0.{{ include "plimsoll.domain" $ }}:{{ . }}
    server second {{ $.Release.Name }}-1.{{ include "plimsoll.domain" $ }}:{{ . }}
{{ end }}
{{- end }}
{{- if .Values.pair.store }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-proxy
  labels: {{- include "plimsoll.proxyLabels" . | nindent 4 }}
data:
  haproxy.cfg: | {{- include "plimsoll.haproxy" . | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-proxy
  labels: {{- include "plimsoll.proxyLabels" . | nindent 4 }}
spec:
  replicas: 2
  selector:
    matchLabels: {{- include "plimsoll.proxyLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "plimsoll.proxyLabels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "plimsoll.haproxy" . | sha256sum }}
    spec:
      automountServiceAccountToken: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "plimsoll.proxyLabels" . | nindent 14 }}
      securityContext: {{- include "plimsoll.podSecurity" . | nindent 8 }}
      containers:
        - name: proxy
          image: {{ .Values.pair.proxyImage | quote }}
          command: [haproxy, -W, -db, -f, /config/haproxy.cfg]
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - { name: clients, containerPort: 7717 }
            - { name: http, containerPort: 7718 }
          readinessProbe:
            tcpSocket: { port: http }
          resources: {{ toJson .Values.pair.proxyResources }}
          securityContext: {{- include "plimsoll.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - { name: config, mountPath: /config, readOnly: true }
      volumes:
        - name: config
          configMap:
            name: {{ .Release.Name }}-proxy
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-proxy
  labels: {{- include "plimsoll.proxyLabels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "plimsoll.proxyLabels" . | nindent 6 }}
{{- end }}
