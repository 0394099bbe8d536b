{{- if .Values.metrics.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "fletch.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{ merge (include "fletch.labels" . | fromYaml) .Values.metrics.serviceMonitor.labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "fletch.labels" . | nindent 6 }}
  endpoints:
    - {port: metrics, interval: 15s}
{{- end }}
