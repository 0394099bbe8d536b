# Uses the optional parts of the chart. It is rendered and validated, but not installed.
image: {digest: "sha256:0000000000000000000000000000000000000000000000000000000000000000"}
commonLabels: {team: data, app.kubernetes.io/name: ignored}
commonAnnotations: {owner: ann}
service: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0/8]}
master:
  podDeletionCost: false
  volumes: [{name: extra, emptyDir: {}}]
  volumeMounts: [{name: extra, mountPath: /extra}]
worker:
  settings: {slots: 8}
  disk: {limit: 10Gi}
  nodeSelector: {type: plain}
  autoscaling: {minReplicas: 1}
  initContainers: [{name: first, image: localhost/first}]
  securityContext: {readOnlyRootFilesystem: false}
  topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway}]
pools:
  gpu:
    settings: {labels: [zone=b, a100], dedicated: true, memory: 32GiB}
    disk: {request: 1Gi}
    runtimeClassName: nvidia
    nodeSelector: {}
    autoscaling: {maxReplicas: 4}
  large:
    resources: {limits: {memory: 1.5Ti, ephemeral-storage: 5G}}
    disk: {}
  fixed:
    replicas: 0
    autoscaling: {enabled: false}
    serviceAccount: {annotations: {role: other}}
    storage: {ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}}}
  same: {}
  removed: null
autoscaling: {enabled: true, prometheus: "http://test", authenticationRef: {name: login}, triggerMetadata: {authModes: bearer, unsafeSsl: false}}
networkPolicy:
  enabled: true
  clientsFrom: [{podSelector: {}}]
  metricsFrom: [{namespaceSelector: {}}]
  masterEgress: [{ports: [{port: 6443}]}]
  workerEgress: [{ports: [{port: 443}]}]
