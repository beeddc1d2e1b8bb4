# Lets the agents read logs through the API. In the folder that you apply: kustomize edit add component ../pod-logs
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - roles.yaml
patches:
  - target: {kind: ServiceAccount, name: weir-agent}
    patch: |
      - op: replace
        path: /automountServiceAccountToken
        value: true
