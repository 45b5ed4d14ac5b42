---
# The free strategy would restart all machines at once. It rejects this module, even if skipped.
- name: Require the linear strategy
  ansible.builtin.pause:
  when: false

- name: Continue without unreachable hosts
  ansible.builtin.ping:
  register: _ddg_ping

# With run_once or any_errors_fatal, an unreachable host would end the play even though it is ignored.
- name: Inspect all hosts of the cluster, even with --limit
  duckduckgoose_machine:
  delegate_to: "{{ item }}"
  loop: "{{ _ddg_hosts if inventory_hostname in _ddg_play_hosts[:1] else [] }}"
  any_errors_fatal: false
  ignore_unreachable: true
  register: _ddg_survey

- name: Gather the facts of excluded hosts, because their addresses might depend on them
  ansible.builtin.setup:
  delegate_to: "{{ item }}"
  delegate_facts: true
  loop: "{{ _ddg_absent | difference(_ddg_unreachable) if inventory_hostname in _ddg_play_hosts[:1] else [] }}"
  when: hostvars[inventory_hostname].ansible_facts.module_setup is defined

- name: Set up DuckDuckGoose
  any_errors_fatal: true
  block:
    - name: Check the inventory and the hosts
      ansible.builtin.assert:
        that: not _ddg_problems
        fail_msg: "{{ _ddg_problems }}"
        quiet: true
      vars:
        _ddg_problems: "{{ query('duckduckgoose_errors') or lookup('template', 'problems.j2').splitlines() | map('trim') | select | list }}"

    - name: Install the package
      ansible.builtin.import_tasks: package.yml

    - name: Configure the hosts
      ansible.builtin.include_tasks: configure.yml
      when: _ddg_machine.is_installed or not ansible_check_mode
