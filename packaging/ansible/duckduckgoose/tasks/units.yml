---
# Brings either the nodes or the runners up to date. _ddg_files maps the name of each systemd unit
# to the text of its configuration file. The role uses no handlers, because an interrupted play
# would forget them.
- name: Apply the configuration
  any_errors_fatal: true
  vars:
    _ddg_kind: "{{ 'settings' if 'duckduckgoose' in _ddg_files else 'services' }}"
    _ddg_down: "{{ _ddg_plan.units | selectattr('action', '==', 'start') | list }}"
    _ddg_workloads: "{{ _ddg_down | map(attribute='workloads') | flatten }}"
  block:
    - name: Find out what to start or restart
      duckduckgoose_plan:
        files: "{{ _ddg_files }}"
        vault_spans: "{{ _ddg_files | duckduckgoose_spans(query('duckduckgoose_vault', _ddg_kind, 'host_settings')) }}"
        private: "{{ _ddg_kind in duckduckgoose_private }}"
        upgrade_runners: "{{ duckduckgoose_upgrade_runners }}"
        assume_upgrade: "{{ ansible_check_mode and _ddg_upgrade is changed }}"
      register: _ddg_plan

    - name: Make files private before they get a password
      ansible.builtin.file:
        path: "{{ unit.path }}"
        mode: "{{ unit.mode }}"
        owner: "{{ unit.owner }}"
      loop: "{{ _ddg_plan.units | selectattr('needs_chmod') | list }}"
      loop_control: &unit
        loop_var: unit
        label: "{{ unit.name }}"

    - name: Disable the systemd units that new runners will supervise
      ansible.builtin.command: systemctl disable {{ item }}  # noqa: command-instead-of-module
      loop: "{{ _ddg_workloads }}"
      changed_when: true

    - name: Write the files of new or stopped units
      ansible.builtin.import_tasks: write.yml
      vars: {_ddg_written: "{{ _ddg_down }}"}

    - name: Stop the systemd units that new runners will supervise
      ansible.builtin.command: systemctl stop {{ item }}  # noqa: command-instead-of-module
      loop: "{{ _ddg_workloads }}"
      changed_when: true

    # A node that sees no goose might still be running with an old file.
    - name: Start new or stopped units
      ansible.builtin.systemd:
        name: "{{ unit.name }}.service"
        state: restarted
        enabled: true
      throttle: 1
      loop: "{{ _ddg_down }}"
      loop_control: *unit

    - name: Enable units that were started by hand
      ansible.builtin.systemd:
        name: "{{ unit.name }}.service"
        enabled: true
      loop: "{{ _ddg_plan.units | rejectattr('is_enabled') | rejectattr('action', '==', 'start') | list }}"
      loop_control: *unit

    - name: Wait until the units that need no restart have joined
      duckduckgoose_wait:
        units: "{{ _ddg_plan.units | rejectattr('action', '==', 'restart') | map(attribute='name') | list }}"
        until: joined
        timeout: "{{ duckduckgoose_timeout }}"
      when: not ansible_check_mode

    # Every host goes through the same list, and acts only in its own turn.
    - name: Restart one unit at a time, with the goose or the active machine last
      ansible.builtin.include_tasks: restart.yml
      loop: "{{ lookup('template', 'turns.j2') | from_yaml }}"
      loop_control:
        loop_var: turn
        label: "{{ turn.unit.name }} on {{ turn.host }}"

    - name: Wait until the cluster has a goose and the services stay up
      duckduckgoose_wait:
        units: "{{ _ddg_files | list }}"
        until: stable
        timeout: "{{ duckduckgoose_timeout }}"
      when: not ansible_check_mode
