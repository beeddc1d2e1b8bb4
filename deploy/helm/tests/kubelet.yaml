apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [10.97.0.1]
clusterDomain: cluster.local
resolvConf: ""
staticPodPath: /var/lib/kubelet/manifests

# Leave the machine alone.
protectKernelDefaults: true
cgroupDriver: cgroupfs
oomScoreAdj: 0
failSwapOn: false
makeIPTablesUtilChains: false
evictionHard: {memory.available: 0%, nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}
imageGCHighThresholdPercent: 100
volumePluginDir: /var/lib/kubelet/volume-plugins

# Rotate logs, restart containers and update ConfigMaps often.
containerLogMaxSize: 400Ki
featureGates: {KubeletCrashLoopBackOffMax: true}
crashLoopBackOff: {maxContainerRestartPeriod: 60s}
syncFrequency: 5s
