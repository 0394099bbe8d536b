{{- $name := include "fletch.name" . }}
{{- if not (or .Values.existingSecret (lookup "v1" "Secret" .Release.Namespace $name)) }}
apiVersion: v1
kind: Secret
# Helm does not manage what a hook has created. So no upgrade or rollback changes the secret, and it outlasts the release, as the
# masters' volumes do.
metadata: {{- include "fletch.metadata" (list $name "" (dict "annotations" (dict "helm.sh/hook" "pre-install")) $) | nindent 2 }}
data:
  secret: {{ randBytes 32 | replace "+" "-" | replace "/" "_" | trimSuffix "=" | printf "fletch-secret-1-%s\n" | b64enc }}
{{- end }}
