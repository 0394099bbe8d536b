{{/* After helm upgrade --reuse-values, values that the installed chart lacks are absent, so no template may rely on their defaults. */}}

{{/* The name of the Service, and the prefix of all other names. */}}
{{- define "fletch.name" -}}
{{- $name := ternary .Release.Name (print .Release.Name "-fletch") (contains "fletch" .Release.Name) -}}
{{- if gt (len $name) 40 }}{{ fail "choose a shorter name for the release: the names of its pods would be too long" }}{{ end -}}
{{- $name -}}
{{- end }}

{{/* The labels that select a component, or all for "". Takes it and the root. They must never change, because selectors are immutable. */}}
{{- define "fletch.selector" -}}
{{- $labels := dict "app.kubernetes.io/name" "fletch" "app.kubernetes.io/instance" (last .).Release.Name -}}
{{- with first . }}{{ $_ := set $labels "app.kubernetes.io/component" . }}{{ end -}}
{{- toJson $labels -}}
{{- end }}

{{/* The labels and annotations of an object or a pod. Takes its component, a dict that may have further ones, and the root. */}}
{{- define "fletch.labels" -}}
{{- $own := index . 1 }}{{ $ := last . -}}
labels: {{ merge (include "fletch.selector" . | fromJson) ($own.labels | default dict) ($.Values.commonLabels | default dict) | toJson }}
annotations: {{ merge (dict) ($own.annotations | default dict) ($.Values.commonAnnotations | default dict) | toJson }}
{{- end }}

{{/* The metadata of an object. Takes its name, and then the same as fletch.labels. */}}
{{- define "fletch.metadata" -}}
name: {{ first . }}
namespace: {{ (last .).Release.Namespace | quote }}
{{ include "fletch.labels" (rest .) }}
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
{{ if or .Values.metrics.enabled .Values.metrics.serviceMonitor.enabled (include "fletch.kinds" .) }}true{{ end }}
{{- end }}

{{/* Not empty if the masters may patch pods. Installed masters have a token only for that purpose. */}}
{{- define "fletch.patchesPods" -}}
{{- $on := .Values.master.podDeletionCost -}}
{{- if kindIs "invalid" $on -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (print (include "fletch.name" .) "-master") -}}
{{- $on = dig "spec" "template" "spec" "automountServiceAccountToken" false $installed -}}
{{- end -}}
{{ if $on }}true{{ end }}
{{- end }}

{{/* The fields that the pods of both daemons have. Takes the values of the daemon, its component, and the root. */}}
{{- define "fletch.pod" -}}
{{- $own := first . }}{{ $selector := include "fletch.selector" (rest .) | fromJson }}{{ $ := last . -}}
# Their variables would look like settings: FLETCH_PORT.
enableServiceLinks: false
securityContext: {{ toJson $own.podSecurityContext }}
imagePullSecrets: {{ toJson $.Values.image.pullSecrets }}
{{- range $field, $value := pick $own "priorityClassName" "nodeSelector" "tolerations" "affinity" "runtimeClassName" "schedulerName" "initContainers" "hostAliases" "dnsConfig" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with $own.topologySpreadConstraints }}
topologySpreadConstraints:
  {{- range . }}
  - {{ set (deepCopy .) "labelSelector" (dig "labelSelector" (dict "matchLabels" $selector) .) | toJson }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "fletch.image" -}}
{{- with .Values.image -}}
{{- $repository := required "set image.repository to where you have pushed the image that make image builds" .repository -}}
image: "{{ $repository }}:{{ .tag | default $.Chart.AppVersion }}{{ with .digest }}@{{ . }}{{ end }}"
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
{{- end }}

{{/* Fails unless all settings are flags. Takes the settings, their place in the values, the daemon, and the root. */}}
{{- define "fletch.checkSettings" -}}
{{- $flags := get ((last .).Files.Get "settings.yaml" | fromYaml) (index . 2) -}}
{{- range $name, $_ := first . -}}
{{- if not (has $name $flags) -}}
{{- fail (printf "%s.settings.%s is not a flag of fletch %s: use one of %s" (index $ 1) $name (index $ 2) (join ", " $flags)) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* The fields that both containers have. Takes the values of the daemon, its port, and the root. */}}
{{- define "fletch.container" -}}
{{- $own := first . }}{{ $port := index . 1 }}{{ $ := last . -}}
{{ include "fletch.image" $ }}
args:
  - --listen=:{{ $port }}
  {{- if include "fletch.metrics" $ }}
  - --metrics-listen=:7402
  {{- end }}
  {{- range $name, $value := $own.settings }}
  {{- if kindIs "invalid" $value }}{{ continue }}{{ end }}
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
envFrom: {{ $own.envFrom | default list | toJson }}
securityContext: {{ include "fletch.securityContext" $own }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/* The security context of a container. Takes the values of a daemon. */}}
{{- define "fletch.securityContext" -}}
{{- $restricted := fromYaml "{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}" }}
{{- mergeOverwrite $restricted (.securityContext | default dict) | toJson }}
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
