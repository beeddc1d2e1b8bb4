apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - roles.yaml
  - watcher.yaml
configMapGenerator:
  - name: weir-workloads
    files: [config.alloy]
