---
- name: Copy the package
  ansible.builtin.copy:
    src: "{{ duckduckgoose_package }}"
    dest: "{{ _ddg_package }}"
    mode: "0644"
  diff: false
  register: _ddg_copy

# The apt and dnf modules need more Python packages on the host, and cannot check a file that
# --check has not copied.
- name: Compare the package with the installed version
  ansible.builtin.shell: "{{ _ddg_commands[_ddg_format].version }}; {{ _ddg_commands[_ddg_format].is_installed }}"
  check_mode: false
  register: _ddg_upgrade
  changed_when: _ddg_upgrade.rc != 0 or (ansible_check_mode and _ddg_copy is changed)
  failed_when: false

- name: Refuse jobs that the package cannot run
  ansible.builtin.fail:
    msg: cannot schedule the job "{{ item }}" because `service` needs version 0.3.0 or later; use a newer package
  loop: "{{ _ddg_jobs | dict2items | selectattr('value.service', 'defined') | map(attribute='key') | list }}"
  when: _ddg_upgrade.stdout is match('0[.][12][.]') and not (ansible_check_mode and _ddg_copy is changed)

- name: Install the package, which restarts nothing  # noqa: no-handler
  ansible.builtin.command: "{{ _ddg_commands[_ddg_format].install }} {{ _ddg_package }}"
  environment:
    DEBIAN_FRONTEND: noninteractive
    NEEDRESTART_SUSPEND: "1"
  when: _ddg_upgrade is changed
  changed_when: true
