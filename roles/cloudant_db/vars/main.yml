---
cloudant_db_address: "{{ cloudant_db_host or ansible_host | default(inventory_hostname) }}"
cloudant_db_note: "{{ fleet_state_dir }}/maintenance.json"
# What the node held that no other node has, when it left the service.
cloudant_db_held: "{{ fleet_state_dir }}/maintenance_copies.json"
cloudant_db_flag_marker: "; {mark} out of service, by dbfleet.upgrade"
cloudant_db_formats_marker: "; {mark} what the former release can read, by dbfleet.upgrade"
# Whether the change of the release was begun. Nothing has to be undone otherwise.
cloudant_db_is_changed: "{{ __cloudant_db_begun.stat.exists if cloudant_db_flavour == 'couchdb' else fleet_plan_node.one_way }}"
cloudant_db_backup_dir: "{{ fleet_state_dir }}/backup/{{ fleet_plan_node.backup_id }}"
cloudant_db_etc_copies: "{{ fleet_state_dir }}/stage/etc"
# Whether something is only tried, to see what would be in its way.
cloudant_db_is_trial: "{{ ansible_check_mode }}"
# Whether it is a failure that the node does not answer.
cloudant_db_must_answer: true
# Looks at the cluster, two seconds apart, until its nodes have to know each other.
cloudant_db_meet_looks: 15
# The names that the node's server may have in the balancers.
cloudant_db_servers: "{{ [cloudant_db_server, inventory_hostname, cloudant_db_address, cloudant_db_node.name.partition('@')[2]] | select }}"
# Where a failure leaves the node.
cloudant_db_standing:
  couchdb: >-
    The node stays in maintenance, where it is safe: it serves no clients, and its copies are brought up to date. Mend the cause and run
    again, or bring it back with the playbook dbfleet.upgrade.recover.
  cloudant: >-
    The node stays out of service, where it is safe: its data stay, and it serves no clients. There is no way back to the old release. Mend
    the cause and run again, which goes on from here; or have the playbook dbfleet.upgrade.recover bring it back, with the new release where
    the old one is gone.
# Whether the user accepted, by name, differences that an earlier run reported.
cloudant_db_mismatch_accepted: "{{ cloudant_db_node.resume.unverified | default(false)
  and cloudant_db_mismatch.id in fleet_accept | dbfleet.upgrade.fleet('accepted_ids') }}"
