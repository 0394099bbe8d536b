{{- $name := print (include "fletch.name" .) "-master" }}
{{- $own := .Values.master }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "metadata" "annotations" "fletch/masters" $own.replicas }}
{{- if ne (int $installed) (int $own.replicas) }}
{{- fail (printf "master.replicas must stay %v: the masters have stored who their members are" $installed) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.master.labels" . | nindent 4 }}
  annotations:
    fletch/masters: {{ quote $own.replicas }}
spec:
  replicas: {{ $own.replicas }}
  serviceName: {{ include "fletch.name" . }}-pods
  # The first master can't become ready alone. Upgrades still replace one at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "fletch.master.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "fletch.master.labels" . | fromYaml) $own.podLabels | toJson }}
      annotations: {{ toJson $own.podAnnotations }}
    spec:
      {{- include "fletch.pod" (list $own .) | nindent 6 }}
      serviceAccountName: {{ $name }}
      {{- if not $own.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{- include "fletch.master.labels" $ | nindent 20 }}
            {{- end }}
      {{- end }}
      containers:
        - name: master
          command:
            - fletch
            - master
            - --dir=/var/lib/fletch/master
            - --advertise=$(FLETCH_ID){{ include "fletch.master.suffix" . }}
            - --peers={{ include "fletch.peers" . }}
          {{- include "fletch.container" (list $own 7400 .) | nindent 10 }}
          env:
            {{- include "fletch.env" . | nindent 12 }}
            {{- with $own.env }}{{ toYaml . | nindent 12 }}{{ end }}
          volumeMounts: {{- include "fletch.volumeMounts" . | nindent 12 }}
      volumes: {{- include "fletch.secretVolume" . | nindent 8 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote $own.storage.size }}}}
        {{- with $own.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.master.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "fletch.master.labels" . | nindent 6 }}
---
# Masters need no credentials, so they don't get those of the namespace's default account.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.master.labels" . | nindent 4 }}
