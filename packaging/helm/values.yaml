image:
  # Required: where you have pushed what make image has built.
  repository: ""
  # Default: the chart's version.
  tag: ""
  # Pins the image, whatever its tag points to: sha256:...
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# For all objects and pods.
commonLabels: {}
commonAnnotations: {}

# A Secret whose key "secret" has the file that fletch secret create writes. Default: helm install creates one.
# Set this if you apply the output of helm template, as Argo CD does. Each rendering would have a new secret.
existingSecret: ""
# A Secret whose key "secret" has what fletch secret worker prints. Default: a small pod derives it from the cluster's secret, and
# may patch only its own Secret. With an external CA, this is required, and must include a worker's certificate.
existingWorkerSecret: ""

# The address for commands, the HTTP API and the dashboard.
service:
  type: ClusterIP
  loadBalancerClass: ""
  loadBalancerSourceRanges: []
  externalTrafficPolicy: ""
  annotations: {}

master:
  # Neither the number of masters nor their storage can be changed by an upgrade.
  replicas: 3
  storage:
    # For the log, the history, and the plugins and files of unfinished jobs. Masters refuse uploads that do not fit.
    size: 10Gi
    # Default: the cluster's default class.
    className: ""
  # Let the leader annotate the workers' pods, so that scaling down removes those first that hold nothing. The masters may then patch all
  # pods of the namespace. Default: false, but helm upgrade keeps what is installed, so set false to revoke the right. helm template and
  # Argo CD can't see what is installed.
  podDeletionCost: null
  # Flags of fletch master, without the dashes.
  settings:
    election-timeout: 1s
  resources:
    requests: {cpu: 250m, memory: 1Gi}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []
  podLabels: {}
  podAnnotations: {}
  podSecurityContext: &restricted
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  # Changes to the container's context, which has a read-only root, no capabilities and no escalation of privileges.
  securityContext: {}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  # Default: prefer different nodes and zones.
  affinity: {}
  # A constraint without a labelSelector counts the pods of its own StatefulSet or Deployment.
  topologySpreadConstraints: []
  runtimeClassName: ""
  schedulerName: ""
  initContainers: []
  hostAliases: []
  dnsConfig: {}

worker:
  # Ignored with autoscaling.
  replicas: 2
  # Overrides "autoscaling" for these workers alone.
  autoscaling: {}
  # How long a worker whose pod is deleted may finish tasks and hand over its blocks.
  leaveWithinSeconds: 30
  # How many workers may be evicted at a time.
  maxUnavailable: 1
  # The volume for blocks, spills and the jobs' code, such as a generic ephemeral volume. Default: an emptyDir.
  storage: {}
  disk:
    # The size of that volume, such as 100Gi. A worker uses up to 90% of it, so that a job fails before the kubelet evicts the pod.
    # Default: no limit.
    limit: ""
    # The ephemeral storage that a pod with an emptyDir requests. Default: the limit.
    request: ""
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
  # For the namespace sandbox: {seccompProfile: {type: Localhost, localhostProfile: fletch.json}}
  podSecurityContext: *restricted
  securityContext: {}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  runtimeClassName: ""
  schedulerName: ""
  initContainers: []
  hostAliases: []
  dnsConfig: {}

# Further Deployments of workers, by name. Each inherits the values of "worker" and, under that key, those of "autoscaling". Its workers
# have its name as a label. Example: {gpu: {settings: {dedicated: true}, autoscaling: {maxReplicas: 4}}}
# Maps are merged, but lists, "storage" and "serviceAccount" are replaced. An empty value, such as nodeSelector: {}, clears the inherited
# one. The Deployment is RELEASE-worker-NAME. Changing the labels or memory of an autoscaled pool restarts the masters, one at a time.
pools: {}

networkPolicy:
  # Admit only connections from the release's own pods, and from the peers below.
  enabled: false
  # Peers that may reach the masters. kubectl port-forward needs none. Example: [{ipBlock: {cidr: 10.20.0.0/16}}]
  clientsFrom: []
  # Peers that may read the metrics. Required if these are enabled.
  metricsFrom: []
  # Egress rules. If there are any, the pods reach only each other, DNS, and what the rules allow.
  # Masters need any trace collector, and the Kubernetes API for the credential's pod and for podDeletionCost.
  masterEgress: []
  # Workers need the stores, their credential provider, and the services that jobs call.
  # Example: [{to: [{ipBlock: {cidr: 10.30.0.0/24}}], ports: [{port: 443}]}]
  workerEgress: []

metrics:
  # Serve metrics on port 7402 of each pod, without authentication. They include the names of users.
  enabled: false
  # Needs the Prometheus Operator. Enables the metrics.
  serviceMonitor:
    enabled: false
    labels: {}

# Needs KEDA, and a Prometheus that scrapes the masters with the labels "namespace" and "pod". Enables the metrics.
# With another autoscaler, set master.settings.worker-kinds instead.
autoscaling:
  enabled: false
  # Required: the URL of that Prometheus.
  prometheus: ""
  # A TriggerAuthentication of KEDA for that Prometheus: {name: ...}, and the kind if it is a ClusterTriggerAuthentication.
  authenticationRef: {}
  # Further parameters of KEDA's Prometheus scaler, such as authModes or customHeaders.
  triggerMetadata: {}
  minReplicas: 0
  maxReplicas: 10
  # How long a worker stays after it was last wanted.
  idleSeconds: 300
