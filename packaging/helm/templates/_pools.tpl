{{/*
The complete values of each Deployment of workers, as JSON, by its component: "worker", and "worker-NAME" for a pool.
A pool can't have the component "worker", or the selector of that Deployment would match its pods too.
*/}}
{{- define "fletch.pools" -}}
{{- include "fletch.checkSettings" (list .Values.worker.settings "worker" "worker" .) -}}
{{- $worker := set (deepCopy .Values.worker) "autoscaling" .Values.autoscaling -}}
{{- $pools := dict "worker" (mergeOverwrite (deepCopy $worker) (pick .Values.worker "autoscaling")) -}}
{{- range $name, $given := .Values.pools -}}
  {{- if kindIs "invalid" $given }}{{ continue }}{{ end -}}
  {{- include "fletch.checkSettings" (list $given.settings (print "pools." $name) "worker" $) -}}
  {{- if gt (len (print "keda-hpa-" (include "fletch.name" $) "-worker-" $name)) 63 -}}
    {{- fail (printf "choose a shorter name for the pool %s: the names of its objects would be too long" $name) -}}
  {{- end -}}
  {{- $own := mergeOverwrite (deepCopy $worker) $given -}}
  {{- /* An empty value clears the inherited one. Merging two volumes or two accounts would make no sense. */ -}}
  {{- range $key, $value := omit $given "autoscaling" -}}
    {{- if or (not $value) (has $key (list "storage" "serviceAccount")) }}{{ $_ := set $own $key $value }}{{ end -}}
  {{- end -}}
  {{- /* Workload identities are bound to the name of an account, so a copy of it would have no access. */ -}}
  {{- if not (or (hasKey $given "serviceAccount") $own.serviceAccount.name) -}}
    {{- $_ := set $own "serviceAccount" (dict "name" (print (include "fletch.name" $) "-worker")) -}}
  {{- end -}}
  {{- $_ := set $own "settings" (set ($own.settings | default dict) "labels" (list $name (include "fletch.workerLabels" $own))) -}}
  {{- $_ := set $own.settings "labels" (include "fletch.workerLabels" $own) -}}
  {{- $_ := set $pools (print "worker-" $name) $own -}}
{{- end -}}
{{- toJson $pools -}}
{{- end }}

{{/* The labels of a pool's workers as the masters' metrics have them: sorted, with commas. Takes the values of the pool. */}}
{{- define "fletch.workerLabels" -}}
{{- $labels := join "," (.settings).labels | nospace | splitList "," | compact | uniq | sortAlpha -}}
{{- range $labels -}}
  {{- if not (regexMatch "^[-a-z0-9_.=/]{1,63}$" .) }}{{ fail (printf "%q is not a label: use up to 63 lower-case letters, digits and -_.=/" .) }}{{ end -}}
{{- end -}}
{{- join "," $labels -}}
{{- end }}

{{/* The masters' --worker-kinds: the pools that can grow. Empty without autoscaling. */}}
{{- define "fletch.kinds" -}}
{{- $kinds := list -}}
{{- range include "fletch.pools" . | fromJson -}}
  {{- if not .autoscaling.enabled }}{{ continue }}{{ end -}}
  {{- $memory := "" -}}
  {{- with ((.resources).limits).memory }}{{ $memory = print (div (include "fletch.bytes" .) (mul 2 1024 1024)) "MiB" }}{{ end -}}
  {{- range .env }}{{ if eq .name "FLETCH_MEMORY" }}{{ $memory = .value | default "" }}{{ end }}{{ end -}}
  {{- $dedicated := eq (toString (.settings).dedicated) "true" | ternary ":dedicated" "" -}}
  {{- if and $dedicated (not (include "fletch.workerLabels" .)) }}{{ fail "a dedicated worker needs a label: set worker.settings.labels" }}{{ end -}}
  {{- $kinds = append $kinds (print (include "fletch.workerLabels" .) ":" ((.settings).memory | default $memory) $dedicated | nospace) -}}
{{- end -}}
{{- join " " $kinds -}}
{{- end }}

{{/* The number of bytes in a quantity of Kubernetes, such as 1.5Gi. */}}
{{- define "fletch.bytes" -}}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 -}}
{{- $unit := regexFind "[a-zA-Z]*$" (toString .) -}}
{{- $bytes := mulf (trimSuffix $unit (toString .)) (get $units $unit) | int64 -}}
{{- if lt $bytes 1048576 }}{{ fail (printf "%v is not a size of at least 1Mi: write it like 100Gi" .) }}{{ end -}}
{{- $bytes -}}
{{- end }}
