---
# Lets a service of Promtail or Alloy run Weir, with the configuration, user and positions that it has. If Weir does not start, the service
# is as before. Nothing of the other program is removed: giveback.yml lets it come back.
- name: From Promtail or Alloy to Weir
  hosts: weir
  become: true
  vars:
    service: promtail
    force: false # take over even if an endpoint fails, and lose what the other program has not delivered
    weir_start: false
    weir_manages_config: false
  roles: [weir]
  tasks:
    - name: Let Weir go on in its place
      ansible.builtin.command:
        cmd: "weir takeover {{ '--force ' if force | bool else '' }}{{ service }}"
        creates: "/etc/systemd/system/{{ service }}.service.d/weir.conf"
