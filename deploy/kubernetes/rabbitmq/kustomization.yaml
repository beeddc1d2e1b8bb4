apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: weir
resources:
  - ../agents
  - writers.yaml
configMapGenerator:
  - name: weir-agent
    behavior: replace
    files: [config.alloy=agent.alloy]
  - name: weir-writer
    files: [config.alloy=writer.alloy]
images:
  - name: weir
    newName: weir
    newTag: 0.13.0
patches:
  - target: {kind: DaemonSet, name: weir-agent}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: WEIR_CLUSTER_PASSWORD
          valueFrom: {secretKeyRef: {name: weir-broker, key: password}}
