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
- name: Compare the package with the installed version  # noqa: command-instead-of-shell
  ansible.builtin.shell: "{{ _ddg_commands[_ddg_format].is_installed }}"
  check_mode: false
  register: _ddg_upgrade
  changed_when: _ddg_upgrade.rc != 0 or (ansible_check_mode and _ddg_copy is changed)
  failed_when: false

- name: Install the package, which restarts nothing  # noqa: no-handler
  ansible.builtin.command: "{{ _ddg_commands[_ddg_format].install }} {{ _ddg_package }}"
  environment:
    DEBIAN_FRONTEND: noninteractive
    NEEDRESTART_SUSPEND: "1"
  when: _ddg_upgrade is changed
  changed_when: true
