---
# Check mode installs nothing, so a fresh host has no package and no units to examine.
weir_is_installed: "{{ not ansible_check_mode or '/usr/bin/weir' in weir_found.stdout_lines }}"
