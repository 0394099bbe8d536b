{{- $name := print (include "fletch.name" .) "-worker" }}
{{- $own := .Values.worker }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.worker.labels" . | nindent 4 }}
spec:
  {{- if not .Values.autoscaling.enabled }}
  replicas: {{ $own.replicas }}
  {{- end }}
  strategy:
    # Rounded up and down, so that even a single worker has a successor to hand its blocks to.
    rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}
  selector:
    matchLabels: {{- include "fletch.worker.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "fletch.worker.labels" . | fromYaml) $own.podLabels | toJson }}
      # The cluster autoscaler would keep every node that has a pod with an emptyDir.
      annotations: {{ merge (dict) $own.podAnnotations (dict "cluster-autoscaler.kubernetes.io/safe-to-evict" "true") | toJson }}
    spec:
      {{- include "fletch.pod" (list $own .) | nindent 6 }}
      serviceAccountName: {{ $own.serviceAccount.name | default $name | quote }}
      terminationGracePeriodSeconds: {{ add $own.leaveWithinSeconds 15 }}
      containers:
        - name: worker
          command:
            - fletch
            - worker
            - --dir=/var/lib/fletch/worker
            - --advertise=[$(POD_IP)]:7401
            - --ephemeral
            - --leave-within={{ $own.leaveWithinSeconds }}s
          {{- include "fletch.container" (list $own 7401 .) | nindent 10 }}
          env:
            {{- include "fletch.env" . | nindent 12 }}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            {{- if (($own.resources).requests).cpu }}
            - {name: FLETCH_PARALLELISM, valueFrom: {resourceFieldRef: {resource: requests.cpu, divisor: "1"}}}
            {{- end }}
            {{- with $own.env }}{{ toYaml . | nindent 12 }}{{ end }}
          envFrom: {{ toJson $own.envFrom }}
          volumeMounts:
            {{- include "fletch.volumeMounts" . | nindent 12 }}
            {{- with $own.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        {{- include "fletch.secretVolume" . | nindent 8 }}
        - {{ $own.storage | default (dict "emptyDir" (dict)) | merge (dict "name" "data") | toJson }}
        {{- with $own.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.worker.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ $own.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "fletch.worker.labels" . | nindent 6 }}
{{- if not $own.serviceAccount.name }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.worker.labels" . | nindent 4 }}
  annotations: {{ toJson $own.serviceAccount.annotations }}
{{- end }}
