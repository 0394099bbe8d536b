image:
  # Required: where you have pushed what make image has built.
  repository: ""
  # Default: the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# A Secret whose key "secret" has the file that fletch secret create writes. Default: helm install creates one.
# Set this if you apply the output of helm template, as Argo CD does. Each rendering would have a new secret.
existingSecret: ""

# The address for commands, the HTTP API and the dashboard.
service:
  type: ClusterIP
  annotations: {}

master:
  # Neither the number of masters nor their storage can be changed by an upgrade.
  replicas: 3
  storage:
    # For the log, the history, and the plugins and files of unfinished jobs. Masters refuse uploads that do not fit.
    size: 10Gi
    # Default: the cluster's default class.
    className: ""
  # Flags of fletch master, without the dashes.
  settings:
    election-timeout: 1s
  resources:
    requests: {cpu: 250m, memory: 1Gi}
  env: []
  podLabels: {}
  podAnnotations: {}
  podSecurityContext: &restricted
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  # Default: prefer different nodes and zones.
  affinity: {}

worker:
  # Ignored with autoscaling.
  replicas: 2
  # How long a worker whose pod is deleted may finish tasks and hand over its blocks.
  leaveWithinSeconds: 30
  # How many workers may be evicted at a time.
  maxUnavailable: 1
  # The volume for blocks, spills and the jobs' code, such as a generic ephemeral volume. Default: an emptyDir.
  storage: {}
  # Flags of fletch worker, without the dashes.
  settings: {}
  # Unless the settings parallelism and memory say otherwise, a worker uses the requested cores and half of the memory limit.
  resources:
    requests: {cpu: 2, memory: 4Gi}
    limits: {memory: 4Gi}
  # The identity of all jobs in object stores.
  serviceAccount:
    # An existing account. Default: the chart creates one, with these annotations.
    name: ""
    annotations: {}
  env: []
  envFrom: []
  # For inputs and outputs on a shared file system, or files with credentials.
  volumes: []
  volumeMounts: []
  podLabels: {}
  podAnnotations: {}
  podSecurityContext: *restricted
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}

metrics:
  # Serve metrics on port 7402 of each pod, without authentication. They include the names of users.
  enabled: false
  # Needs the Prometheus Operator. Enables the metrics.
  serviceMonitor:
    enabled: false
    labels: {}

# Needs KEDA, and a Prometheus that scrapes the masters with the labels "namespace" and "pod". Enables the metrics.
autoscaling:
  enabled: false
  # Required: the URL of that Prometheus.
  prometheus: ""
  minReplicas: 0
  maxReplicas: 10
  # How long a worker stays after it was last wanted.
  idleSeconds: 300
