---
- name: Check that the server can be stopped
  when: not influxdb_to_enterprise_move.stopped
  block:
    - name: Watch for clients that still write
      ansible.builtin.import_tasks: server_writers.yml

    - name: Require that no client writes to the server
      ansible.builtin.fail:
        msg: >-
          The server was not stopped, because clients write to it: {{ __influxdb_to_enterprise_writers | join(', ') }}.
          What to do: switch them to the cluster and run again.
      when: __influxdb_to_enterprise_writers | length > 0
      vars:
        __influxdb_to_enterprise_writers: "{{ __influxdb_to_enterprise_server_writers
          | dbfleet.upgrade.influxdb_to_enterprise('writers', influxdb_to_enterprise_watched | default({})) }}"

    - name: Require a complete comparison before the source is stopped
      ansible.builtin.fail:
        msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) }}"
      when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0

- name: Stop the server and verify its final content
  block:
    - name: Record that the server is being stopped
      dbfleet.upgrade.node_note:
        path: "{{ influxdb_to_enterprise_state_file }}"
        content: "{{ influxdb_to_enterprise_move.note | combine({'stopping': true}) | to_json }}"

    - name: Stop the server
      ansible.builtin.service:
        name: "{{ influxdb_node.service.name }}"
        state: stopped

    - name: Read the final metadata of the stopped server
      dbfleet.upgrade.influxdb_metastore_info:
        path: "{{ influxdb_to_enterprise_source.meta_dir }}/meta.db"
      register: __influxdb_to_enterprise_stored

    - name: Require that no database, user or continuous query was added during this run
      ansible.builtin.fail:
        msg: "Created on the server during this run: {{ __influxdb_to_enterprise_added | join(', ') }}. What to do: run again."
      when: __influxdb_to_enterprise_added | length > 0
      vars:
        __influxdb_to_enterprise_added: "{{ influxdb_to_enterprise_move
          | dbfleet.upgrade.influxdb_to_enterprise('added', __influxdb_to_enterprise_stored.metadata, influxdb_to_enterprise_patterns) }}"

    - name: Copy the last writes from the server's files
      ansible.builtin.import_tasks: transfer.yml

    - name: Compare the final content
      ansible.builtin.import_tasks: compare.yml

    - name: Apply the write limits of the retention policies
      ansible.builtin.import_tasks: metadata.yml
      vars:
        influxdb_to_enterprise_with_limits: true
  rescue:
    - name: Start the server again
      ansible.builtin.service:
        name: "{{ influxdb_node.service.name }}"
        state: started

    - name: Record that the server is in use
      dbfleet.upgrade.node_note:
        path: "{{ influxdb_to_enterprise_state_file }}"
        content: "{{ influxdb_to_enterprise_move.note | combine({'stopping': false}) | to_json }}"

    - name: Report the failed verification
      ansible.builtin.fail:
        msg: "The final verification failed, so the server was started again. {{ ansible_failed_result.msg | default('') }}"

- name: Disable the server
  ansible.builtin.service:
    name: "{{ influxdb_node.service.name }}"
    enabled: false

- name: Record that the migration is complete
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_to_enterprise_state_file }}"
    content: "{{ influxdb_to_enterprise_move.note | combine({'moved': true, 'stopping': false}) | to_json }}"

- name: Report the stopped server
  ansible.builtin.set_fact:
    fleet_phase_detail: "{{ influxdb_node.service.name }} is stopped and disabled; its data stays where it is"
