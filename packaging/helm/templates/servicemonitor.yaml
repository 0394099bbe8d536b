{{- if .Values.metrics.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "fletch.metadata" (list (include "fletch.name" .) "" .Values.metrics.serviceMonitor $) | nindent 2 }}
spec:
  selector:
    matchLabels: {{ include "fletch.selector" (list "" $) }}
  endpoints:
    - {port: metrics, interval: 15s}
{{- end }}
