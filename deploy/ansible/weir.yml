---
# Writers first: they serve older hosts, and a host needs one to join. One at a time, so that the others go on.
- name: Weir on the writers
  hosts: weir_writers
  become: true
  serial: 1
  roles: [weir]

- name: Weir on every other host
  hosts: weir:!weir_writers
  become: true
  roles: [weir]
