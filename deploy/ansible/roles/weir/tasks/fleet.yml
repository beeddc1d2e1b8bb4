---
- name: See whether it is a member
  ansible.builtin.stat:
    path: /var/lib/weir/cluster/membership
    get_checksum: false
  register: weir_membership

- name: Enrol it
  when: not weir_membership.stat.exists
  vars:
    weir_members: "{{ weir_asked.results | selectattr('stat', 'defined') | selectattr('stat.exists') | map(attribute='item') | list }}"
    weir_is_writer: "{{ inventory_hostname in weir_writer_list }}"
    weir_flags: "{{ (weir_option_list | join(' ')).split() | select('match', '--cluster[.](listen-addr|advertise-addr|actor-port|node-name|shards|proxy-url)=') | list
      + (['--cluster.advertise-addr=' ~ weir_advertise_address] if weir_advertise_address else []) }}"
  block:
    - name: Look for a writer that is a member
      ansible.builtin.stat:
        path: /var/lib/weir/cluster/membership
        get_checksum: false
      delegate_to: "{{ item }}"
      loop: "{{ weir_writer_list }}"
      ignore_unreachable: true
      register: weir_asked

    # A writer that does not answer may have the cluster's key: a new cluster beside it would never become one with it.
    - name: Make sure that there is a cluster to join, or none at all
      ansible.builtin.assert:
        that: weir_members | length > 0 or (weir_is_writer and weir_asked.results | rejectattr('stat', 'defined') | list | length == 0)
        fail_msg: No writer that answers is a member of a cluster. Run the playbook for the writers, while all of them answer.
        quiet: true
      when: not ansible_check_mode

    - name: Make the cluster
      ansible.builtin.command:
        argv: "{{ ['weir', 'cluster', 'create', '--no-start'] + weir_flags }}"
      when: weir_members | length == 0
      no_log: true
      notify: Restart weir

    - name: Get a token from a writer
      ansible.builtin.command:
        argv: "{{ ['weir', 'cluster', 'token', '--expires=1h'] + (['--writer'] if weir_is_writer else weir_tenant_list | map('regex_replace', '^', '--tenant=') | list) }}"
      delegate_to: "{{ weir_members | first | default(inventory_hostname) }}"
      when: weir_members | length > 0
      changed_when: false
      no_log: true
      register: weir_token

    # The token stays out of the logs. Weir's own words never repeat it, so the next task may show them.
    - name: Join with it
      ansible.builtin.command:
        argv: "{{ ['weir', 'cluster', 'join', '-', '--no-start'] + weir_flags }}"
        stdin: "{{ weir_token.stdout | default('') }}"
      when: weir_members | length > 0
      no_log: true
      failed_when: false
      register: weir_joined
      notify: Restart weir

    - name: Say why it has not joined
      ansible.builtin.fail:
        msg: "{{ weir_joined.stderr }}"
      when: weir_joined.rc | default(0) != 0
