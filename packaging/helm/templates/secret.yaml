{{- $name := include "fletch.name" . }}
{{- if not (or .Values.existingSecret (lookup "v1" "Secret" .Release.Namespace $name)) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fletch.labels" . | nindent 4 }}
  annotations:
    # Helm does not manage what a hook has created. So no upgrade or rollback changes the secret, and it outlasts the release, as the
    # masters' volumes do.
    helm.sh/hook: pre-install
data:
  secret: {{ randBytes 32 | replace "+" "-" | replace "/" "_" | trimSuffix "=" | printf "fletch-secret-1-%s\n" | b64enc }}
{{- end }}
