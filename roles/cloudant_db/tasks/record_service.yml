---
# Predicted again, because an automatic rollback has no preflight, and a package from a repository is known only once it is staged.
- name: Predict the service
  ansible.builtin.include_tasks: predict_service.yml
  vars:
    cloudant_db_undone_dir: "{{ cloudant_db_backup_dir }}"
  when: cloudant_db_flavour == 'couchdb'

- name: Require that no user would be locked out since preflight
  ansible.builtin.fail:
    msg: "{{ __cloudant_db_locked_out | join('; ') }}"
  when: __cloudant_db_locked_out | length > 0
  vars:
    __cloudant_db_locked_out: "{{ __cloudant_db_predicted.findings | default([]) | selectattr('id', 'eq', 'logins-lost') | list
      | dbfleet.upgrade.fleet('speaking_against', fleet_accept) }}"

- name: Record the service
  dbfleet.upgrade.node_service:
    state: recorded
    announced: "{{ __cloudant_db_predicted.announced | default([]) }}"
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
