# A pod whose logs rotate, with a crash loop and a burst.
apiVersion: v1
kind: ConfigMap
metadata: {name: files, namespace: shop}
data:
  # emit SERIES FIRST LAST: prints numbered lines, then records the last number for the test.
  emit: |
    awk "BEGIN { for (n = $2; n <= $3; n++) printf \"<$1:%d> %0100d\n\", n, 0 }"
    echo "$1 $3" >> /written/counts
---
apiVersion: v1
kind: Pod
metadata: {name: app, namespace: shop, labels: {app: shop}}
spec:
  nodeName: node1
  containers:
    - name: steady
      image: busybox:test
      command: [sh, -c, 'n=0; while sleep 0.5; do sh /files/emit steady $((n + 1)) $((n += 25)); done']
      volumeMounts: &mounts [{name: written, mountPath: /written}, {name: files, mountPath: /files}]
    - name: crashing
      image: busybox:test
      command: [sh, -c, 'sh /files/emit "crash`date +%s`_$RANDOM" 1 200; exit 1']
      volumeMounts: *mounts
    - name: burst
      image: busybox:test
      command: [sh, -c, 'until [ -e /written/burst ]; do sleep 1; done; sh /files/emit burst 1 100000; sleep inf']
      volumeMounts: *mounts
  volumes:
    - {name: written, hostPath: {path: /var/lib/shared/written, type: DirectoryOrCreate}}
    - {name: files, configMap: {name: files}}
