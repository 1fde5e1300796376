{{- $name := .Release.Name }}
{{- $repository := required "set image.repository to where you have pushed the image" .Values.image.repository }}
{{- include "plimsoll.checks" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "plimsoll.brokerLabels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ if .Values.pair.store }}2{{ else }}1{{ end }}
  # The second pod may be the one with the newest data, so it must not wait for the first.
  podManagementPolicy: Parallel
  # The primary learns a moment later that its standby is ready, and must know it when it is stopped.
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "plimsoll.brokerLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "plimsoll.brokerLabels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      priorityClassName: {{ .Values.priorityClassName | quote }}
      enableServiceLinks: false
      # Five minutes for the stop, after a pair's ten for preStop.
      terminationGracePeriodSeconds: {{ if .Values.pair.store }}900{{ else }}300{{ end }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ . }}
      {{- end }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if .Values.pair.store }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "plimsoll.brokerLabels" . | nindent 18 }}
      {{- end }}
      securityContext: {{- include "plimsoll.podSecurity" . | nindent 8 }}
      containers:
        - name: broker
          image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          args:
            - serve
            - --data=/data/plimsoll
            # That takes IPv4 too.
            - --listen=[::]:7717
            - --advertise=$(POD_NAME).{{ include "plimsoll.domain" . }}:7717
            # With a secret this is HTTPS. Only the paths of the probes also answer without TLS.
            - --http=[::]:7718
            {{- if .Values.exposeHttp }}
            {{- $inNamespace := printf "%s.%s" $name .Release.Namespace }}
            {{- $inCluster := print $inNamespace ".svc" }}
            {{- range list $name $inNamespace $inCluster (print $inCluster "." .Values.clusterDomain) }}
            - --http-allow-host={{ . }}
            {{- end }}
            {{- end }}
            {{- if .Values.secret }}
            - --users=/secret/users
            - --tls-cert=/secret/tls.crt
            - --tls-key=/secret/tls.key
            {{- else }}
            - --insecure
            {{- end }}
            {{- with .Values.pair.store }}
            - {{ print "--pair=" . | quote }}
            {{- if not (hasKey $.Values.settings "pair-founder") }}
            # When one broker becomes a pair, the empty second pod comes first, and finds an empty store.
            - --pair-founder={{ $name }}-0.{{ include "plimsoll.domain" $ }}:7717
            {{- end }}
            {{- end }}
            {{- range $setting, $value := .Values.settings }}
            {{- /* Helm would write a large number with an exponent. */}}
            - {{ print "--" $setting "=" (ternary (int64 $value) $value (kindIs "float64" $value)) | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- if not .Values.pair.store }}
            # Without this key the pod does not start: see layout.yaml.
            - name: WAS_NEVER_A_PAIR
              valueFrom:
                configMapKeyRef: { name: {{ $name }}-layout, key: was-never-a-pair }
            {{- end }}
          {{- with .Values.pair.credentials }}
          envFrom:
            - secretRef:
                name: {{ . }}
          {{- end }}
          ports:
            - { name: clients, containerPort: 7717 }
            - { name: http, containerPort: 7718 }
            {{- if .Values.pair.store }}
            - { name: link, containerPort: 7719 }
            {{- end }}
          {{- if .Values.pair.store }}
          # Before Kubernetes 1.37, a rolling update stops the second pod even if the first is not ready. OrderedReady
          # would prevent that, but would not replace a lost second pod then either.
          lifecycle:
            preStop:
              exec:
                command: [/plimsoll, pair, wait, --at-most=10m, "--address=unix:/data/plimsoll/socket"]
          {{- end }}
          # A standby counts once it could take over, and a rolling update waits for that before it goes on.
          readinessProbe:
            httpGet: { path: "/readyz?standby=ok", port: http }
            periodSeconds: 2
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 5
            failureThreshold: 12
          resources: {{ toJson .Values.resources }}
          securityContext: {{- include "plimsoll.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            {{- if .Values.secret }}
            - { name: secret, mountPath: /secret, readOnly: true }
            {{- end }}
      {{- with .Values.secret }}
      volumes:
        - name: secret
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: {{ . }}
                  items: [{ key: users, path: users }]
              - secret:
                  name: {{ $.Values.tlsSecret | default . }}
                  items: [{ key: tls.crt, path: tls.crt }, { key: tls.key, path: tls.key }]
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.volume.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.volume.size }}
{{- if .Values.pair.store }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "plimsoll.brokerLabels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "plimsoll.brokerLabels" . | nindent 6 }}
{{- end }}
