---
# The newest build for the host's architecture.
weir_package: "{{ lookup('ansible.builtin.pipe', 'ls -t ' ~ (playbook_dir ~ '/../../artifacts') | quote ~ '/weir_*_' ~ {'aarch64': 'arm64'}.get(ansible_facts.architecture, 'amd64') ~ '.deb | head -n 1') }}"
weir_writer_package: "{{ weir_package | regex_replace('(^|/)weir_([^/]*)$', '\\1weir-writer_\\2') }}"
weir_configs: "{{ playbook_dir }}/configs"
weir_config_diff: false
weir_options: []
weir_environment: {}
# Off while another program's configuration is taken over.
weir_start: true
weir_manages_config: true
# Of a fleet. Without writers, each host pushes by itself.
weir_writers: "{{ groups['weir_writers'] | default([]) }}"
weir_advertise_address: ""
weir_tenants: []
# Alerts. In a fleet, only the writers get these settings.
weir_notify_url: ""
weir_notify_type: ""
weir_notify_on: []
weir_alert_rule_files: []
weir_evaluates_alerts: "{{ weir_writer_list | length == 0 or inventory_hostname in weir_writer_list }}"
