# Pods that write one numbered line per second: ticker runs on every node, and web moves when its node is drained.
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: count, namespace: shop}
    data:
      # A number is recorded a second after its line, so that a power cut cannot find a recorded line still in the pipe.
      count: |
        series=${HOSTNAME%%-*}_${NODE}_$RANDOM$RANDOM
        trap 'stopping=1' TERM
        until [ "$stopping" ]; do
          echo "served <$series:$((n += 1))>"
          sleep 1
          echo "$series $n" >> /written/counts
        done
  - apiVersion: apps/v1
    kind: DaemonSet
    metadata: {name: ticker, namespace: shop}
    spec:
      selector: {matchLabels: {app: ticker}}
      template:
        metadata: {labels: {app: ticker}}
        spec: &pod
          containers:
            - name: main
              image: busybox:test
              command: [sh, /files/count]
              env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
              volumeMounts: [{name: written, mountPath: /written}, {name: files, mountPath: /files}]
          volumes:
            - {name: written, hostPath: {path: /var/lib/shared/written, type: DirectoryOrCreate}}
            - {name: files, configMap: {name: count}}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop}
    spec:
      replicas: 2
      selector: {matchLabels: {app.kubernetes.io/name: web}}
      template:
        metadata:
          labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: prod, app.kubernetes.io/component: backend}
        spec: *pod
