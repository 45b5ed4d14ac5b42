---
# The file is written only now, so that a bad setting never reaches the next machine.
- name: Restart one unit
  any_errors_fatal: true
  when: inventory_hostname == turn.host
  vars:
    _ddg_turn: "{{ turn.unit.name }} on {{ turn.host }}"
  block:
    - name: Require a cluster that survives the restart of {{ _ddg_turn }}
      duckduckgoose_wait:
        units: ["{{ turn.unit.name }}"]
        until: restartable
        updated_ids: "{{ lookup('template', 'spares.j2') | from_yaml if turn.unit.has_new_file else omit }}"
        absent_hosts: "{{ _ddg_absent }}"
        timeout: "{{ duckduckgoose_timeout }}"

    # The new file might add a unit to UNIT=.
    - name: Disable the systemd units of {{ _ddg_turn }}
      ansible.builtin.command: systemctl disable {{ item }}  # noqa: command-instead-of-module
      loop: "{{ turn.unit.workloads }}"
      changed_when: true

    - name: Write the file of {{ _ddg_turn }}
      ansible.builtin.import_tasks: write.yml
      vars: {_ddg_written: ["{{ turn.unit }}"]}

    - name: Restart {{ _ddg_turn }}
      ansible.builtin.systemd:
        name: "{{ turn.unit.name }}.service"
        state: restarted

    - name: Wait for {{ _ddg_turn }}
      duckduckgoose_wait:
        units: ["{{ turn.unit.name }}"]
        until: "{{ 'running' if turn.unit.is_leader else 'joined' }}"
        timeout: "{{ duckduckgoose_timeout }}"
      when: not ansible_check_mode
