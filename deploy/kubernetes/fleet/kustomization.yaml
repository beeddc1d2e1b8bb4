# First: weir cluster prepare tokens --address weir-cluster-0.weir-cluster.weir.svc --address weir-cluster-1.weir-cluster.weir.svc
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: weir
resources:
  - ../agents
  - writers.yaml
  - watcher-volume.yaml
configMapGenerator:
  - name: weir-agent
    behavior: replace
    files: [config.alloy=agent.alloy]
  - name: weir-cluster
    files: [config.alloy=writer.alloy]
# Their names stay: only a node that has yet to join reads its token, so a new one restarts nobody.
secretGenerator:
  - name: weir-cluster-tokens
    files: [tokens/writers/token, tokens/writers/operator-token]
    options: {disableNameSuffixHash: true}
  - name: weir-agent-token
    files: [tokens/hosts/token]
    options: {disableNameSuffixHash: true}
images:
  - name: weir
    newName: weir
    newTag: 0.13.0
  - name: weir-writer
    newName: weir-writer
    newTag: 0.13.0
patches:
  - target: {kind: DaemonSet, name: weir-agent}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --cluster.token-file=/etc/weir-tokens/token
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --cluster.node-name=$(NODE_NAME)
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: token, mountPath: /etc/weir-tokens, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: token, secret: {secretName: weir-agent-token, defaultMode: 0400}}
  - target: {kind: Deployment, name: weir-workloads}
    path: watcher-patch.yaml
