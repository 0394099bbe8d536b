{{- $own := .Values.networkPolicy | default dict }}
{{- if $own.enabled }}
{{- if and (include "fletch.metrics" .) (not $own.metricsFrom) }}
{{- fail "set networkPolicy.metricsFrom to the pods of your Prometheus, or it can't scrape the metrics" }}
{{- end }}
{{- $release := dict "podSelector" (dict "matchLabels" (include "fletch.selector" (list "" .) | fromJson)) }}
{{- range $component := append (include "fletch.pools" . | fromJson | keys) "master" | sortAlpha }}
{{- $master := eq $component "master" }}
{{- $egress := ternary $own.masterEgress $own.workerEgress $master }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "fletch.metadata" (list (print (include "fletch.name" $) "-" $component) $component dict $) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ include "fletch.selector" (list $component $) }}
  policyTypes: [Ingress{{ if $egress }}, Egress{{ end }}]
  ingress:
    - {ports: [{port: {{ ternary 7400 7401 $master }}}], from: [{{ toJson $release }}]}
    {{- if and $master $own.clientsFrom }}
    - {ports: [{port: 7400}], from: {{ toJson $own.clientsFrom }}}
    {{- end }}
    {{- with $own.metricsFrom }}
    - {ports: [{port: 7402}], from: {{ toJson . }}}
    {{- end }}
  {{- with $egress }}
  egress:
    - {ports: [{port: 7400}, {port: 7401}], to: [{{ toJson $release }}]}
    # The resolver may be a pod, or a cache on the node.
    - {ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]}
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
