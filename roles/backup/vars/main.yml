---
fleet_path: auto
fleet_direction: backup
# In the operator's own play, no fleet_group names the hosts.
__fleet_default_hosts: "{{ ansible_play_batch | join(',') }}"
