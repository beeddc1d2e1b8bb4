# The watcher is a host too, and the writers send its notifications.
- op: add
  path: /spec/template/spec/containers/0/args/-
  value: --cluster.token-file=/etc/weir-tokens/token
- op: remove
  path: /spec/template/spec/containers/0/envFrom
- op: add
  path: /spec/template/spec/containers/0/volumeMounts/-
  value: {name: token, mountPath: /etc/weir-tokens, readOnly: true}
- op: add
  path: /spec/template/spec/volumes/-
  value: {name: token, secret: {secretName: weir-agent-token, defaultMode: 0440}}
- op: replace
  path: /spec/template/spec/volumes/0
  value: {name: state, persistentVolumeClaim: {claimName: weir-workloads}}
