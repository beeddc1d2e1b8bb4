apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: weir
resources:
  - namespace.yaml
  - agents.yaml
  # Remove this line to omit the workload watcher and its permissions.
  - workloads
# A changed configuration gets a new name: the agents restart one after the other.
configMapGenerator:
  - name: weir-agent
    files: [config.alloy]
images:
  - name: weir
    newName: weir
    newTag: 0.13.0
