{{/* The name of the Service, and the prefix of all other names. */}}
{{- define "fletch.name" -}}
{{- $name := ternary .Release.Name (print .Release.Name "-fletch") (contains "fletch" .Release.Name) -}}
{{- if gt (len $name) 40 }}{{ fail "choose a shorter name for the release: the names of its pods would be too long" }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "fletch.labels" -}}
app.kubernetes.io/name: fletch
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "fletch.master.labels" -}}
{{ include "fletch.labels" . }}
app.kubernetes.io/component: master
{{- end }}

{{- define "fletch.worker.labels" -}}
{{ include "fletch.labels" . }}
app.kubernetes.io/component: worker
{{- end }}

{{/* What follows the name of a master's pod in its address. */}}
{{- define "fletch.master.suffix" -}}
.{{ include "fletch.name" . }}-pods.{{ .Release.Namespace }}.svc:7400
{{- end }}

{{/* The masters as NAME=HOST:PORT,... */}}
{{- define "fletch.peers" -}}
{{- range $i := until (int .Values.master.replicas) -}}
{{- $pod := printf "%s-master-%d" (include "fletch.name" $) $i -}}
{{ if $i }},{{ end }}{{ $pod }}={{ $pod }}{{ include "fletch.master.suffix" $ }}
{{- end -}}
{{- end }}

{{/* Not empty if the pods serve metrics. */}}
{{- define "fletch.metrics" -}}
{{ if or .Values.metrics.enabled .Values.metrics.serviceMonitor.enabled .Values.autoscaling.enabled }}true{{ end }}
{{- end }}

{{/* The fields that the pods of both daemons have. Takes the values of the daemon, and the root. */}}
{{- define "fletch.pod" -}}
{{- $own := first . }}{{ $ := last . -}}
# Fletch does not use the API of Kubernetes, and jobs must not. Tokens for object stores are mounted regardless.
automountServiceAccountToken: false
# Their variables would look like settings: FLETCH_PORT.
enableServiceLinks: false
securityContext: {{ toJson $own.podSecurityContext }}
imagePullSecrets: {{ toJson $.Values.image.pullSecrets }}
{{- range $field, $value := pick $own "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* The fields that both containers have. Takes the values of the daemon, its port, and the root. */}}
{{- define "fletch.container" -}}
{{- $own := first . }}{{ $port := index . 1 }}{{ $ := last . -}}
{{- with $.Values.image -}}
image: "{{ required "set image.repository to where you have pushed the image that make image builds" .repository }}:{{ .tag | default $.Chart.AppVersion }}"
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
args:
  - --listen=:{{ $port }}
  {{- if include "fletch.metrics" $ }}
  - --metrics-listen=:7402
  {{- end }}
  {{- range $name, $value := $own.settings }}
  {{- /* Helm would print a large number as 4e+09. */}}
  - {{ printf "--%s=%s" $name (ternary (toJson $value) (join "," $value) (kindIs "float64" $value)) | quote }}
  {{- end }}
ports:
  - {name: fletch, containerPort: {{ $port }}}
  {{- if include "fletch.metrics" $ }}
  - {name: metrics, containerPort: 7402}
  {{- end }}
startupProbe: {httpGet: {path: /livez, port: fletch}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300}
livenessProbe: {httpGet: {path: /livez, port: fletch}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
readinessProbe: {httpGet: {path: /readyz, port: fletch}, periodSeconds: 3, timeoutSeconds: 3, failureThreshold: 3}
resources: {{ toJson $own.resources }}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/* These settings are variables, so that the commands of kubectl exec have them too. */}}
{{- define "fletch.env" -}}
- {name: FLETCH_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: TMPDIR, value: /var/lib/fletch}
- {name: FLETCH_SECRET, value: /etc/fletch/secret}
- {name: FLETCH_MASTER, value: {{ regexReplaceAll "[^,]+=" (include "fletch.peers" .) "" | quote }}}
{{- end }}

{{- define "fletch.volumeMounts" -}}
- {name: data, mountPath: /var/lib/fletch}
- {name: secret, mountPath: /etc/fletch, readOnly: true}
{{- end }}

{{- define "fletch.secretVolume" -}}
- {name: secret, secret: {secretName: {{ .Values.existingSecret | default (include "fletch.name" .) | quote }}}}
{{- end }}
