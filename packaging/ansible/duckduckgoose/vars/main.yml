---
# Sorted, so that reordering the inventory restarts nothing.
_ddg_hosts: "{{ groups[duckduckgoose_group] | default([]) | sort }}"
_ddg_services: "{{ {} if duckduckgoose_witness | bool else duckduckgoose_services | duckduckgoose_without(omit) or {} }}"
_ddg_jobs: "{{ {} if duckduckgoose_witness | bool else duckduckgoose_jobs | duckduckgoose_without(omit) or {} }}"
_ddg_has_private_jobs: "{{ 'jobs' in duckduckgoose_private or query('duckduckgoose_vault', 'jobs') | length > 0 }}"

# The cluster's hosts that run the role. ansible_play_hosts also has those that `when` excludes.
_ddg_play_hosts: >-
  {{ ansible_play_hosts | select('in', _ddg_hosts) | map('extract', hostvars)
     | selectattr('_ddg_ping.ping', 'defined') | map(attribute='inventory_hostname') | list }}
_ddg_absent: "{{ _ddg_hosts | difference(_ddg_play_hosts) | sort }}"

# What main.yml has found on the hosts that it could reach, whether or not they are in the play.
_ddg_results: "{{ hostvars[_ddg_play_hosts[0] | default(inventory_hostname)]._ddg_survey.results | default([]) }}"
_ddg_machines: "{{ _ddg_results | selectattr('machine', 'defined') | items2dict('item', 'machine') }}"
_ddg_machine: "{{ _ddg_machines[inventory_hostname] }}"
_ddg_unreachable: "{{ _ddg_hosts | difference(_ddg_machines | list) | sort }}"
_ddg_with_secret: "{{ _ddg_machines | dict2items | selectattr('value.secret_hash') | map(attribute='key') | list }}"
_ddg_has_cluster: "{{ _ddg_machines.values() | map(attribute='has_cluster') is any }}"
_ddg_is_new_cluster: "{{ not (_ddg_has_cluster or _ddg_unreachable) }}"

_ddg_format: "{{ duckduckgoose_package | splitext | last }}"
_ddg_package: /var/cache/duckduckgoose{{ _ddg_format }}
_ddg_commands:
  .deb:
    is_installed: >-
      test "$(dpkg-query --show --showformat='${db:Status-Status} ${Version}' duckduckgoose)"
      = "installed $(dpkg-deb --field {{ _ddg_package }} Version)"
    install: >-
      apt-get install --yes --no-remove -o DPkg::Lock::Timeout={{ duckduckgoose_timeout }}
      -o Dpkg::Options::=--force-confold {{ '--allow-downgrades' if duckduckgoose_allow_downgrade | bool else '' }}
  .rpm:
    is_installed: test "$(rpm --query duckduckgoose)" = "$(rpm --query --package {{ _ddg_package }})"
    install: >-
      rpm --upgrade {{ '--nosignature' if duckduckgoose_allow_unsigned | bool else '' }}
      {{ '--oldpackage' if duckduckgoose_allow_downgrade | bool else '' }}
