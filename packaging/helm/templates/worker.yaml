{{- range $component, $own := include "fletch.pools" . | fromJson }}
{{- $name := print (include "fletch.name" $) "-" $component }}
{{- $volume := $own.storage | default (dict "emptyDir" dict) }}
{{- $disk := $own.disk | default dict }}
{{- $limit := $disk.limit | default ($volume.emptyDir).sizeLimit }}
{{- if and (hasKey $volume "emptyDir") $limit }}{{ $_ := set $volume.emptyDir "sizeLimit" $limit }}{{ end }}
{{- /* Only an emptyDir on the node's disk counts as ephemeral storage. */}}
{{- if and (hasKey $volume "emptyDir") (not ($volume.emptyDir).medium) }}
  {{- with $disk.request | default $disk.limit }}{{ $_ := merge $own (dict "resources" (dict "requests" (dict "ephemeral-storage" .))) }}{{ end }}
  {{- with get (($own.resources).limits | default dict) "ephemeral-storage" }}
    {{- $limit = min (include "fletch.bytes" .) (include "fletch.bytes" ($limit | default .)) }}
  {{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "fletch.metadata" (list $name $component dict $) | nindent 2 }}
spec:
  {{- if not $own.autoscaling.enabled }}
  replicas: {{ $own.replicas }}
  {{- end }}
  strategy:
    # Rounded up and down, so that even a single worker has a successor to hand its blocks to.
    rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}
  selector:
    matchLabels: {{ include "fletch.selector" (list $component $) }}
  template:
    # The cluster autoscaler would keep every node that has a pod with an emptyDir.
    {{- $annotations := merge (dict) ($own.podAnnotations | default dict) (dict "cluster-autoscaler.kubernetes.io/safe-to-evict" "true") }}
    metadata: {{- include "fletch.labels" (list $component (dict "labels" $own.podLabels "annotations" $annotations) $) | nindent 6 }}
    spec:
      {{- include "fletch.pod" (list $own $component $) | nindent 6 }}
      serviceAccountName: {{ $own.serviceAccount.name | default $name | quote }}
      # Jobs must not use the API of Kubernetes. Tokens for object stores are mounted regardless.
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ add $own.leaveWithinSeconds 15 }}
      containers:
        - name: worker
          command:
            - fletch
            - worker
            - --dir=/var/lib/fletch/worker
            - --advertise=[$(POD_IP)]:7401
            - --ephemeral
            - --leave-within={{ $own.leaveWithinSeconds }}s
          {{- include "fletch.container" (list $own 7401 $) | nindent 10 }}
          env:
            {{- include "fletch.env" $ | nindent 12 }}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            {{- if (($own.resources).requests).cpu }}
            - {name: FLETCH_PARALLELISM, valueFrom: {resourceFieldRef: {resource: requests.cpu, divisor: "1"}}}
            {{- end }}
            {{- with $limit }}
            # 90% of the limit, so that a job fails before the kubelet evicts the pod.
            - {name: FLETCH_DISK, value: {{ div (mul (include "fletch.bytes" .) 9) (mul 10 1024 1024) }}MiB}
            {{- end }}
            {{- with $own.env }}{{ toYaml . | nindent 12 }}{{ end }}
          volumeMounts:
            {{- include "fletch.volumeMounts" $ | nindent 12 }}
            {{- with $own.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: secret
          secret:
            secretName: {{ $.Values.existingWorkerSecret | default (print (include "fletch.name" $) "-credential") | quote }}
            items: [{key: secret, path: secret}] # so that the pod waits until the Secret has this key
        - {{ set $volume "name" "data" | toJson }}
        {{- with $own.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "fletch.metadata" (list $name $component dict $) | nindent 2 }}
spec:
  maxUnavailable: {{ $own.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ include "fletch.selector" (list $component $) }}
{{- if not $own.serviceAccount.name }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "fletch.metadata" (list $name $component (dict "annotations" $own.serviceAccount.annotations) $) | nindent 2 }}
{{- end }}
{{- end }}
