---
# The simulator cannot add a node to a cluster that has data, so this precedes the copy. The copy's tests also verify the rollback.
- name: Prepare the join
  hosts: influxdb:influxdb_enterprise
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Add the names of both fleets
      ansible.builtin.raw: >-
        {% for host in ansible_play_hosts_all %}
        echo {{ hostvars[host].ansible_host }} {{ host }} >> /etc/hosts;
        {% endfor %}
      changed_when: true

    - name: Locate the data node package
      ansible.builtin.command:
        argv: ["{{ lookup('ansible.builtin.env', 'DBFLEET_LAB') }}", packages, influxdb-data]
      delegate_to: localhost
      changed_when: false
      register: data_packages
      when: inventory_hostname == 'old1'

- name: Join the cluster
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_to_enterprise
  vars:
    influxdb_to_enterprise_method: join
    influxdb_to_enterprise_config: {http: {auth-enabled: false}}
    fleet_package:
      file: "{{ hostvars.old1.data_packages.stdout }}/influxdb-data_1.2.0_amd64.deb"

- name: Verify the join
  hosts: influxdb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Require that the new data node returns the server's points
      ansible.builtin.command:
        argv: "{{ holdings.cmd }}"
      delegate_to: localhost
      changed_when: false
      register: joined
      failed_when: >-
        (joined.stdout | from_json).points
        != (joined.stdout | from_json).points | combine((holdings.stdout | from_json).points, recursive=true)

    - name: Require that it is a member
      ansible.builtin.raw: curl -s http://meta1:8091/show-cluster | grep old1:8088
      changed_when: false

- name: Roll back
  ansible.builtin.import_playbook: dbfleet.upgrade.rollback
  vars:
    fleet_hosts: old1

- name: Reset for the copy
  hosts: influxdb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Drop the imported databases and users
      ansible.builtin.uri:
        url: http://data1:8086/query
        method: POST
        body_format: form-urlencoded
        body:
          q: >-
            {% for kind in ['database', 'user'] %}{% for one in influxdb_to_enterprise_move.metadata[kind ~ 's'] %}
            DROP {{ kind }} {{ one.name | to_json(ensure_ascii=false) }};
            {% endfor %}{% endfor %}

    - name: Remove the migration state
      ansible.builtin.file:
        path: /var/lib/dbfleet
        state: absent
