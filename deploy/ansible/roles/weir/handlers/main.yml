---
- name: Restart weir
  ansible.builtin.service:
    name: weir
    state: restarted
  when: weir_is_installed | bool and weir_start and 'weir.conf' not in weir_found.stdout

- name: Reload weir
  ansible.builtin.service:
    name: weir
    state: reloaded
  when: weir_is_installed | bool and weir_start and 'weir.conf' not in weir_found.stdout
