---
- name: Check the type of weir_environment
  ansible.builtin.assert:
    that: weir_environment is mapping
    fail_msg: weir_environment must be a mapping of names to values. Write it in YAML, or pass it to -e as JSON.
    quiet: true

- name: See whether Weir is here, and whether it runs only in the place of another program
  ansible.builtin.shell: |
    ls /usr/bin/weir
    systemctl is-active --quiet weir || ls /etc/systemd/system/*.service.d/weir.conf
    systemctl show -p ExecStart weir | grep -qF /etc/weir/config.alloy || ls /etc/systemd/system/weir.service.d/10-takeover.conf
  register: weir_found
  changed_when: false
  failed_when: false
  check_mode: false

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ weir_package }}"
    dest: "/var/cache/{{ weir_package | basename }}"
    mode: "0644"
  register: weir_copied

# In check mode, a new package has not been copied.
- name: Install it
  ansible.builtin.apt:
    deb: "/var/cache/{{ weir_package | basename }}"
    # A new Weir starts below: with the package's configuration it would keep the journal's first lines to itself.
    policy_rc_d: "{{ omit if '/usr/bin/weir' in weir_found.stdout_lines else 101 }}"
  when: weir_is_installed | bool and not (ansible_check_mode and weir_copied is changed)

# A portable build has no such package, and needs none.
- name: Add the build for writers
  when: inventory_hostname in weir_writer_list and weir_writer_package != weir_package and weir_writer_package is file
  block:
    - name: Copy the package for writers
      ansible.builtin.copy:
        src: "{{ weir_writer_package }}"
        dest: "/var/cache/{{ weir_writer_package | basename }}"
        mode: "0644"
      register: weir_writer_copied

    - name: Install the package for writers
      ansible.builtin.apt:
        deb: "/var/cache/{{ weir_writer_package | basename }}"
      when: weir_is_installed | bool and not (ansible_check_mode and weir_writer_copied is changed)

- name: Copy the alert rules
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: /etc/weir/rules/
    group: weir
    mode: "0640"
    directory_mode: "0750"
  loop: "{{ weir_rule_file_list }}"
  when: weir_evaluates_alerts | bool

- name: Configure it
  ansible.builtin.import_tasks: configuration.yml
  when: weir_manages_config | bool and not weir_has_taken_over | bool

- name: Write options and secrets
  ansible.builtin.template:
    src: environment.j2
    dest: /etc/weir/environment
    mode: "0600"
  no_log: true
  diff: false
  notify: Restart weir

- name: Start it now and at each boot
  ansible.builtin.service:
    name: "{{ item }}"
    state: started
    enabled: true
  loop: [weir.socket, weir.service]
  when: weir_is_installed | bool and weir_start and 'weir.conf' not in weir_found.stdout

- name: Make it a member of the fleet
  ansible.builtin.include_tasks: fleet.yml
  when: weir_writer_list | length > 0 and weir_start and 'weir.conf' not in weir_found.stdout

# Last, so that the upgrade and all other settings are applied.
- name: Report the settings that a takeover leaves unused
  ansible.builtin.include_tasks: takeover.yml
  when: weir_has_taken_over | bool and weir_start
