apiVersion: v1
kind: Service
metadata: {{- include "fletch.metadata" (list (include "fletch.name" .) "master" (dict "annotations" .Values.service.annotations) $) | nindent 2 }}
spec:
  {{- range $field, $value := omit .Values.service "annotations" }}
  {{- if $value }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  selector: {{ include "fletch.selector" (list "master" $) }}
  ports:
    - {name: fletch, port: 7400}
---
# Gives the masters their DNS names, and Prometheus its targets.
apiVersion: v1
kind: Service
metadata: {{- include "fletch.metadata" (list (print (include "fletch.name" .) "-pods") "" dict $) | nindent 2 }}
spec:
  clusterIP: None
  # A master is ready only when it has found the others.
  publishNotReadyAddresses: true
  selector: {{ include "fletch.selector" (list "" $) }}
  ports:
    - {name: metrics, port: 7402}
