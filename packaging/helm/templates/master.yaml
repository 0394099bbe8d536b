{{- $name := print (include "fletch.name" .) "-master" }}
{{- $own := .Values.master }}
{{- $patchesPods := include "fletch.patchesPods" . }}
{{- include "fletch.checkSettings" (list $own.settings "master" "master" .) }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "metadata" "annotations" "fletch/masters" $own.replicas }}
{{- if ne (int $installed) (int $own.replicas) }}
{{- fail (printf "master.replicas must stay %v: the masters have stored who their members are" $installed) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "fletch.metadata" (list $name "master" (dict "annotations" (dict "fletch/masters" (toString $own.replicas))) $) | nindent 2 }}
spec:
  replicas: {{ $own.replicas }}
  serviceName: {{ include "fletch.name" . }}-pods
  # The first master can't become ready alone. Upgrades still replace one at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ include "fletch.selector" (list "master" $) }}
  template:
    metadata: {{- include "fletch.labels" (list "master" (dict "labels" $own.podLabels "annotations" $own.podAnnotations) .) | nindent 6 }}
    spec:
      {{- include "fletch.pod" (list $own "master" .) | nindent 6 }}
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ $patchesPods | default false }}
      {{- if not $own.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{ include "fletch.selector" (list "master" $) }}
            {{- end }}
      {{- end }}
      containers:
        - name: master
          command:
            - fletch
            - master
            - --dir=/var/lib/fletch/master
            - --advertise=$(FLETCH_ID){{ include "fletch.master.suffix" . }}
            - --peers={{ include "fletch.peers" . }}
          {{- include "fletch.container" (list $own 7400 .) | nindent 10 }}
          env:
            {{- include "fletch.env" . | nindent 12 }}
            {{- with include "fletch.kinds" . }}
            - {name: FLETCH_WORKER_KINDS, value: {{ quote . }}}
            {{- end }}
            {{- if $patchesPods }}
            - {name: FLETCH_WORKER_PODS, value: {{ include "fletch.name" . }}-worker-}
            {{- end }}
            {{- with $own.env }}{{ toYaml . | nindent 12 }}{{ end }}
          volumeMounts:
            {{- include "fletch.volumeMounts" . | nindent 12 }}
            {{- with $own.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        {{- include "fletch.secretVolume" . | nindent 8 }}
        {{- with $own.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
  # These are immutable, so they don't get the common labels.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote $own.storage.size }}}}
        {{- with $own.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "fletch.metadata" (list $name "master" dict $) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "fletch.selector" (list "master" $) }}
---
# Masters need no credentials for stores, so they don't get those of the namespace's default account.
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "fletch.metadata" (list $name "master" dict $) | nindent 2 }}
{{- if $patchesPods }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "fletch.metadata" (list $name "master" dict $) | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "fletch.metadata" (list $name "master" dict $) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
