{{- range $component, $pool := include "fletch.pools" . | fromJson }}
{{- $name := print (include "fletch.name" $) "-" $component }}
{{- $own := $pool.autoscaling }}
{{- if not $own.enabled }}{{ continue }}{{ end }}
---
# A HorizontalPodAutoscaler alone can't scale to zero.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {{- include "fletch.metadata" (list $name $component dict $) | nindent 2 }}
spec:
  scaleTargetRef:
    name: {{ $name }}
  minReplicaCount: {{ $own.minReplicas }}
  maxReplicaCount: {{ $own.maxReplicas }}
  pollingInterval: 5
  cooldownPeriod: {{ $own.idleSeconds }}
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown: {stabilizationWindowSeconds: {{ $own.idleSeconds }}}
  triggers:
    - type: prometheus
      metricType: AverageValue
      {{- with $own.authenticationRef }}
      authenticationRef: {{ toJson . }}
      {{- end }}
      metadata:
        {{- range $key, $value := $own.triggerMetadata }}
        {{ $key }}: {{ quote $value }}
        {{- end }}
        serverAddress: {{ required "set autoscaling.prometheus to the URL of the Prometheus that scrapes the masters" $own.prometheus | quote }}
        # Without a leader the result is empty. That must count as an error, and not as zero.
        {{- $masters := printf `namespace="%s",pod=~"%s-master-[0-9]+"` $.Release.Namespace (include "fletch.name" $) }}
        {{- $wanted := printf `fletch_master_kind_workers_wanted{%s,labels="%s"}` $masters (include "fletch.workerLabels" $pool) }}
        query: {{ printf "max(%s and ignoring(labels) fletch_master_leads{%s} == 1)" $wanted $masters }}
        ignoreNullValues: "false"
        threshold: "1"
{{- end }}
