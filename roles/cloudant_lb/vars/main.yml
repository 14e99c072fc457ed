---
cloudant_lb_config_files: "{{ cloudant_lb_node | dbfleet.upgrade.cloudant_lb('configuration', cloudant_lb_config) }}"
cloudant_lb_backup_dir: "{{ fleet_state_dir }}/backup/{{ fleet_plan_node.backup_id }}"
# Holds the balancer's state from before the change. It exists while the balancer is out of service.
cloudant_lb_mark_file: "{{ fleet_state_dir }}/cloudant_lb_out.json"
cloudant_lb_names: "{{ [inventory_hostname] + (hostvars | dbfleet.upgrade.cloudant_lb('others', inventory_hostname, fleet_cluster | string, groups)) }}"
cloudant_lb_watch_dir: "{{ hostvars['localhost'].fleet_settings.cache_dir | expanduser }}/watch"
cloudant_lb_watch_file: "{{ cloudant_lb_watch_dir }}/{{ hostvars['localhost'].fleet_run.id }}-{{ inventory_hostname }}.json"
cloudant_lb_out_of_service: >-
  The balancer stays out of service, with keepalived stopped, because it failed verification.
  What to do: fix it and run dbfleet.upgrade.recover.
# Written by the Cloudant Local installer.
cloudant_lb_release_file: /root/cloudant/version.txt
cloudant_lb_standing: >-
  The balancer stays out of service. Cloudant Local has no rollback. Fix the cause, then run again or run dbfleet.upgrade.recover.
