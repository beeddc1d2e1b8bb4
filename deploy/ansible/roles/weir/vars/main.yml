---
# Check mode installs nothing, so a fresh host has no package and no units to examine.
weir_is_installed: "{{ not ansible_check_mode or '/usr/bin/weir' in weir_found.stdout_lines }}"
weir_template: "{{ lookup('ansible.builtin.first_found', [weir_configs ~ '/' ~ inventory_hostname ~ '.alloy.j2', weir_configs ~ '/' ~ ('writers' if inventory_hostname in weir_writers else 'default') ~ '.alloy.j2', weir_configs ~ '/default.alloy.j2']) }}"
# Identifies configs/default.alloy.j2 as it is shipped: the SHA-256 of the file.
weir_example_checksum: f8769f6a68ea9d1df39c53f05bd2480e4b16144f0699c3cae5f7974e43cbb647
# After a takeover, Weir runs the configuration of Promtail or Alloy: first in their unit, and then in its own.
weir_is_in_old_unit: "{{ 'weir.conf' in weir_found.stdout }}"
weir_has_taken_over: "{{ weir_is_in_old_unit | bool or '10-takeover.conf' in weir_found.stdout }}"
