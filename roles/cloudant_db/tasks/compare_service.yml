---
- name: Compare the service with its baseline
  dbfleet.upgrade.node_service:
    state: compared
    accept: "{{ fleet_accept }}"
    backup_dir: "{{ cloudant_db_backup_dir }}"
    product: "{{ cloudant_db_flavour }}"
    service: "{{ cloudant_db_service }}"
    program: beam.smp
    config: "{{ cloudant_db_etc_dir }}"
    url: "{{ cloudant_db_url }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
  register: fleet_service

# After a rollback, only wider access keeps the node out of service. Other differences are reported once it serves.
- name: Fail on differences in the service
  when:
    - fleet_service.objection | length > 0
    - cloudant_db_upgrading or cloudant_db_in_service | default(false) or fleet_service.findings | selectattr('id', 'match', 'access-') | length > 0
  block:
    - name: Keep the baseline for the next run
      ansible.builtin.include_tasks: unverified.yml

    - name: Report the differences in the service
      ansible.builtin.fail:
        msg: "{{ fleet_service.objection }}"
