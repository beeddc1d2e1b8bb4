# Relabeling rules for pods from the API: "common", followed by those of agents.preset.
common:
  - {target_label: namespace, source_labels: [__meta_kubernetes_namespace]}
  - {target_label: pod, source_labels: [__meta_kubernetes_pod_name]}
  - {target_label: container, source_labels: [__meta_kubernetes_pod_container_name]}
  # The folder of a static pod ends with the hash of its manifest, and that of any other pod with its UID.
  - target_label: __path__
    source_labels: [container, __meta_kubernetes_pod_annotation_kubernetes_io_config_hash, __meta_kubernetes_pod_uid]
    regex: ([^;]+);+([^;]+).*
    replacement: /var/log/pods/*_${2}/${1}/*.log

# The same labels as in pod-logs.alloy.
default:
  - {target_label: node, source_labels: [__meta_kubernetes_pod_node_name]}

# The labels of Promtail's chart 6.17.
promtail:
  - {target_label: node_name, source_labels: [__meta_kubernetes_pod_node_name]}
  # Promtail's chart removes a suffix only if it is 8 to 10 hexadecimal digits. A better pattern would rename streams.
  - target_label: __tmp_controller_name
    source_labels: [__meta_kubernetes_pod_controller_name]
    regex: ([-.0-9a-z]+?)(?:-[0-9a-f]{8,10})?
  - target_label: app
    source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name, __meta_kubernetes_pod_label_app, __tmp_controller_name, pod]
    regex: &firstValue ;*([^;]+).*
  - target_label: instance
    source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance, __meta_kubernetes_pod_label_instance]
    regex: *firstValue
  - target_label: component
    source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_component, __meta_kubernetes_pod_label_component]
    regex: *firstValue
  - {target_label: job, source_labels: [namespace, app], separator: /}
