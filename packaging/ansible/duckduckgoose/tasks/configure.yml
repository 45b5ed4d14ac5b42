---
- name: Generate the shared secret
  ansible.builtin.command:
    cmd: duckduckgoose secret /etc/duckduckgoose/secret
    creates: /etc/duckduckgoose/secret
  when: not _ddg_with_secret and inventory_hostname == _ddg_hosts[0]

- name: Distribute the shared secret
  when: not _ddg_machine.secret_hash and (_ddg_with_secret | length > 0 or not ansible_check_mode)
  no_log: true
  block:
    - name: Read the shared secret from a member
      ansible.builtin.slurp:
        src: /etc/duckduckgoose/secret
      delegate_to: "{{ (_ddg_with_secret + _ddg_hosts) | first }}"
      register: _ddg_secret

    - name: Write the shared secret
      ansible.builtin.copy:
        content: "{{ _ddg_secret.content | b64decode }}"
        dest: /etc/duckduckgoose/secret
        mode: "0600"
        force: false
      diff: false

    - name: Remove the shared secret from the host's variables
      ansible.builtin.set_fact:
        _ddg_secret: null

# Only three or five nodes can bootstrap a cluster. The next task adds the others to DUCK_JOIN.
- name: Bootstrap the cluster with the first three hosts
  ansible.builtin.include_tasks: units.yml
  vars:
    _ddg_join: "{{ _ddg_hosts[:3] }}"
    _ddg_files: "{{ {'duckduckgoose': lookup('template', 'node.j2')} }}"
  when: _ddg_is_new_cluster and _ddg_hosts | length not in [3, 5]

- name: Configure the nodes
  ansible.builtin.include_tasks: units.yml
  vars:
    _ddg_join: "{{ _ddg_hosts }}"
    _ddg_files: "{{ {'duckduckgoose': lookup('template', 'node.j2')} }}"

- name: Look for services that the inventory does not list
  duckduckgoose_unlisted:
    wanted: "{{ _ddg_services | map('string') | list }}"
    machines: "{{ _ddg_machines }}"
    timeout: "{{ duckduckgoose_timeout }}"
  any_errors_fatal: true

- name: Configure the services
  ansible.builtin.include_tasks: units.yml
  vars:
    _ddg_files: "{{ lookup('template', 'services.j2') | from_yaml }}"

- name: Write the cron jobs
  ansible.builtin.template: &jobs
    src: jobs.j2
    dest: /etc/cron.d/duckduckgoose
    owner: root
    mode: "0600"
  when: _ddg_jobs | length > 0 and not (_ddg_has_private_jobs or _ddg_machine.has_private_jobs)

- name: Write the cron jobs that --diff must not show
  ansible.builtin.template: *jobs
  diff: false
  when: _ddg_jobs | length > 0 and (_ddg_has_private_jobs or _ddg_machine.has_private_jobs)

- name: Remove the last cron job
  ansible.builtin.file:
    path: /etc/cron.d/duckduckgoose
    state: absent
  when: not _ddg_jobs

- name: Show the findings of `status --all`
  duckduckgoose_findings:
  when: inventory_hostname == _ddg_play_hosts[0]
