---
galaxy_info:
  role_name: duckduckgoose
  namespace: duckduckgoose
  author: DuckDuckGoose maintainers
  description: Sets up and upgrades a DuckDuckGoose cluster, its services and its cron jobs
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
