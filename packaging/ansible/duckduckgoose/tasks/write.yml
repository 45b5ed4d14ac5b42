---
# A templated `diff` would override a play's own `diff: false`, so there are two tasks.
- name: Write the configuration files
  ansible.builtin.copy: &file
    content: "{{ _ddg_files[unit.name] }}"
    dest: "{{ unit.path }}"
    mode: "{{ unit.mode }}"
    owner: "{{ unit.owner }}"
    validate: "{{ unit.validate }}"
  loop: "{{ _ddg_written | rejectattr('is_hidden') | list }}"
  loop_control: &unit {loop_var: unit, label: "{{ unit.path }}"}

- name: Write the configuration files that --diff must not show
  ansible.builtin.copy: *file
  diff: false
  loop: "{{ _ddg_written | selectattr('is_hidden') | list }}"
  loop_control: *unit
