apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [10.200.0.1]
clusterDomain: cluster.local
resolvConf: ""
protectKernelDefaults: true
failSwapOn: false
oomScoreAdj: 0
volumePluginDir: /var/lib/node/plugins
# The disk is shared with the machine, and no image can be pulled again.
evictionHard: {memory.available: 100Mi}
imageGCHighThresholdPercent: 100
