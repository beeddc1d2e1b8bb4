---
# `weir validate` needs the variables that the configuration reads. They go through a file, because Ansible puts a
# task's `environment` on sudo's command line, which sudo writes to the journal.
- name: Validate and write the configuration
  block:
    - name: Create a private file for the variables
      ansible.builtin.tempfile:
        path: /run
        prefix: weir-validate.
      register: weir_variables
      changed_when: false
      when: not ansible_check_mode

    - name: Write the variables for the validation
      ansible.builtin.template:
        src: variables.sh.j2
        dest: "{{ weir_variables.path }}"
        mode: "0600"
      no_log: true
      diff: false
      changed_when: false
      when: not ansible_check_mode

    - name: Write the configuration, if it has no mistake
      ansible.builtin.template:
        src: "{{ weir_template }}"
        dest: /etc/weir/config.alloy
        group: weir
        mode: "0640"
        validate: sh -c '. "$0" && exec weir validate "$1"' {{ weir_variables.path | default('/dev/null') }} %s
      # A template can contain a password, for example in loki_url.
      diff: "{{ ansible_diff_mode and weir_config_diff | bool }}"
      notify: Reload weir

  always:
    - name: Remove the file with the variables
      ansible.builtin.file:
        path: "{{ weir_variables.path }}"
        state: absent
      diff: false
      changed_when: false
      when: weir_variables.path is defined
