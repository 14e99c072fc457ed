---
- name: Predict the service under the other version
  dbfleet.upgrade.node_service:
    state: predicted
    target:
      version: "{{ cloudant_db_wanted }}"
      defaults: "{{ cloudant_db_offer.defaults | default(omit) }}"
      package: "{{ fleet_new_package.path | default(omit) }}"
    backup_dir: "{{ cloudant_db_undone_dir }}"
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
  register: __cloudant_db_predicted
