---
# Check mode installs nothing, so a fresh host has no package and no units to examine.
weir_is_installed: "{{ not ansible_check_mode or '/usr/bin/weir' in weir_found.stdout_lines }}"
weir_template: "{{ lookup('ansible.builtin.first_found', [weir_configs ~ '/' ~ inventory_hostname ~ '.alloy.j2', weir_configs ~ '/' ~ ('writers' if inventory_hostname in weir_writer_list else 'default') ~ '.alloy.j2', weir_configs ~ '/default.alloy.j2']) }}"
# Identifies configs/default.alloy.j2 as it is shipped, and copies of its earlier forms: the SHA-256 of the file.
weir_example_checksums:
  - 7197463c553835df4dadb98a96fdbc1f89a24bf5dc6b9c5a4bb0becff0746318
  - a60f84641ba62f3781b798f7ba1f1d9d772e4cd88f90381ce28545057680c755
  - f8769f6a68ea9d1df39c53f05bd2480e4b16144f0699c3cae5f7974e43cbb647
# After a takeover, Weir runs the configuration of Promtail or Alloy: first in their unit, and then in its own.
weir_is_in_old_unit: "{{ 'weir.conf' in weir_found.stdout }}"
weir_has_taken_over: "{{ weir_is_in_old_unit | bool or '10-takeover.conf' in weir_found.stdout }}"
# An INI inventory and `-e NAME=VALUE` give a string where the role needs a list: "a,b", or "[a, b]".
weir_option_list: "{{ (weir_options | from_yaml if weir_options.startswith('[') else weir_options.split()) if weir_options is string else weir_options or [] }}"
weir_topic_list: "{{ (weir_notify_on | from_yaml if weir_notify_on.startswith('[') else weir_notify_on | regex_findall('[^, ]+')) if weir_notify_on is string else weir_notify_on or [] }}"
weir_tenant_list: "{{ (weir_tenants | from_yaml if weir_tenants.startswith('[') else weir_tenants | regex_findall('[^, ]+')) if weir_tenants is string else weir_tenants or [] }}"
weir_writer_list: "{{ (weir_writers | from_yaml if weir_writers.startswith('[') else weir_writers | regex_findall('[^, ]+')) if weir_writers is string else weir_writers or [] }}"
weir_rule_file_list: "{{ (weir_alert_rule_files | from_yaml if weir_alert_rule_files.startswith('[') else weir_alert_rule_files.split(',') | map('trim') | select | list) if weir_alert_rule_files is string else weir_alert_rule_files or [] }}"
