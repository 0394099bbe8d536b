{{- /* A template can't derive the worker credential from the cluster's secret. So a pod does that, and again when the key is rotated. */}}
{{- if not .Values.existingWorkerSecret }}
{{- $name := print (include "fletch.name" .) "-credential" }}
{{- $metadata := include "fletch.metadata" (list $name "credential" dict .) | nindent 2 }}
{{- /* With another name, the Services don't select the pod. */}}
{{- $selector := set (include "fletch.selector" (list "credential" .) | fromJson) "app.kubernetes.io/name" "fletch-credential" }}
{{- $own := omit .Values.master "initContainers" "topologySpreadConstraints" }}
{{- $_ := set $own "affinity" (pick ($own.affinity | default dict) "nodeAffinity") }}
apiVersion: v1
kind: Secret
metadata: {{- $metadata }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- $metadata }}
spec:
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ merge (dict) $selector ($own.podLabels | default dict) (.Values.commonLabels | default dict) | toJson }}
      annotations: {{ .Values.commonAnnotations | default dict | toJson }}
    spec:
      {{- include "fletch.pod" (list $own "credential" .) | nindent 6 }}
      serviceAccountName: {{ $name }}
      containers:
        - name: credential
          {{- include "fletch.image" . | nindent 10 }}
          command: [fletch, secret, worker, --kubernetes-secret={{ $name }}, /etc/fletch/secret]
          resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {cpu: 200m, memory: 128Mi}}
          securityContext: {{ include "fletch.securityContext" $own }}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: secret, mountPath: /etc/fletch, readOnly: true}
      volumes:
        {{- include "fletch.secretVolume" . | nindent 8 }}
{{- with and (.Values.networkPolicy).enabled (.Values.networkPolicy).masterEgress }}
---
# Like the masters, the pod needs the API of Kubernetes, also in a namespace that denies all traffic by default.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- $metadata }}
spec: {podSelector: {matchLabels: {{ toJson $selector }}}, policyTypes: [Ingress, Egress], egress: {{ toJson . }}}
{{- end }}
{{- end }}
