---
# docs/ansible.md describes these variables, and also duckduckgoose_package and
# duckduckgoose_address.
duckduckgoose_group: duckduckgoose
duckduckgoose_witness: false
duckduckgoose_settings: {}
duckduckgoose_host_settings: {}
duckduckgoose_services: {}
duckduckgoose_jobs: {}
duckduckgoose_private: [services, jobs]
duckduckgoose_upgrade_runners: false
duckduckgoose_allow_downgrade: false
duckduckgoose_allow_unsigned: false
duckduckgoose_timeout: 60
