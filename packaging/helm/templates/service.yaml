apiVersion: v1
kind: Service
metadata:
  name: {{ include "fletch.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.master.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "fletch.master.labels" . | nindent 4 }}
  ports:
    - {name: fletch, port: 7400}
---
# Gives the masters their DNS names, and Prometheus its targets.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "fletch.name" . }}-pods
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # A master is ready only when it has found the others.
  publishNotReadyAddresses: true
  selector: {{- include "fletch.labels" . | nindent 4 }}
  ports:
    - {name: metrics, port: 7402}
