{{- $name := include "fletch.name" . }}
{{- $own := .Values.autoscaling }}
{{- if $own.enabled }}
# A HorizontalPodAutoscaler alone can't scale to zero.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: {{ $name }}-worker
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.worker.labels" . | nindent 4 }}
spec:
  scaleTargetRef:
    name: {{ $name }}-worker
  minReplicaCount: {{ $own.minReplicas }}
  maxReplicaCount: {{ $own.maxReplicas }}
  pollingInterval: 5
  cooldownPeriod: {{ $own.idleSeconds }}
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown: {stabilizationWindowSeconds: {{ $own.idleSeconds }}}
  triggers:
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: {{ required "set autoscaling.prometheus to the URL of the Prometheus that scrapes the masters" $own.prometheus | quote }}
        # Without a leader the result is empty. That must count as an error, and not as zero.
        {{- $masters := printf `{namespace="%s",pod=~"%s-master-[0-9]+"}` .Release.Namespace $name }}
        query: max(fletch_master_workers_wanted{{ $masters }} and fletch_master_leads{{ $masters }} == 1)
        ignoreNullValues: "false"
        threshold: "1"
{{- end }}
