---
- name: Restart Weir before a check can fail
  ansible.builtin.meta: flush_handlers

- name: Check the settings of an unfinished takeover
  vars:
    weir_unused: "{{ (['weir_options'] if weir_option_list else [])
      + (['weir_notify_url'] if weir_notify_url and weir_evaluates_alerts | bool else [])
      + (['weir_notify_on'] if weir_topic_list and weir_evaluates_alerts | bool else [])
      + weir_environment | select('match', 'WEIR_') | list }}"
  ansible.builtin.fail:
    msg: >-
      These settings have no effect: {{ weir_unused | join(', ') }}. Weir runs in the unit that it took over, to which this role does not apply them.
      Run `weir takeover {{ weir_found.stdout | regex_search('[^/]+(?=[.]service[.]d/weir[.]conf)') }} --finish` on this host and repeat the play, or unset them for this host.
  when: weir_is_in_old_unit | bool and weir_unused | length > 0

# It prints only names. Both files quote their values in the same way.
- name: Find the variables that a finished takeover overrides
  ansible.builtin.command:
    argv:
      - awk
      - -F=
      - '!/^[A-Za-z0-9_]+=/ { next } FILENAME == ARGV[1] { old[$1] = $0; next } $1 in old && old[$1] != $0 { print $1 }'
      - /etc/weir/takeover.env
      - /etc/weir/environment
  register: weir_overridden
  failed_when: false # the operator can delete takeover.env
  changed_when: false
  check_mode: false
  when: not weir_is_in_old_unit | bool

- name: Check those variables
  ansible.builtin.fail:
    msg: >-
      These variables have no effect, because /etc/weir/takeover.env has other values for them: {{ weir_overridden.stdout_lines | join(', ') }}.
      Remove them from that file, and restart Weir.
  when: weir_overridden.stdout | default("") | length > 0

- name: Check the configuration
  when: weir_manages_config | bool
  vars:
    weir_is_example: "{{ lookup('ansible.builtin.file', weir_template, rstrip=false) | hash('sha256') in weir_example_checksums }}"
    weir_advice: >-
      {{ weir_template | basename }} is not used on this host, because Weir runs the configuration from its takeover of Promtail or Alloy.
      `weir validate` prints the path of that file. Make your changes there, and set weir_manages_config to false for this host.
  block:
    # Up to 0.9.0 the role wrote the unused file. A play that has nothing new for it only upgrades Weir.
    - name: See whether the play has a new configuration
      ansible.builtin.template:
        src: "{{ weir_template }}"
        dest: /etc/weir/config.alloy
      check_mode: true
      diff: false
      changed_when: weir_rendered is changed and (not weir_is_example | bool or weir_rule_file_list | length > 0 and weir_evaluates_alerts | bool)
      register: weir_rendered

    - name: Reject a new configuration that nothing would read
      ansible.builtin.fail:
        msg: "{{ weir_advice }}"
      when: weir_rendered is changed

    - name: Say which configuration runs
      ansible.builtin.debug:
        msg: "{{ weir_advice }}"
