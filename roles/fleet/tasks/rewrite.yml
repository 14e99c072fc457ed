---
- name: Check the variable names
  ansible.builtin.import_tasks: spelling.yml

- name: Render or merge reports
  run_once: true
  vars:
    __fleet_sources: "{{ fleet_report_sources | dbfleet.upgrade.fleet('as_list')
      or query('ansible.builtin.vars', *query('ansible.builtin.varnames', '^fleet_artifact_')) }}"
  block:
    - name: Write the report files
      dbfleet.upgrade.fleet_report:
        source: "{{ omit if __fleet_sources else fleet_report_dir ~ '/report.json' }}"
        merge: "{{ __fleet_sources or omit }}"
        dest: "{{ fleet_report_dir }}"
      register: __fleet_report

    - name: Publish the result as a job artifact
      ansible.builtin.set_stats:
        data:
          fleet_merged: "{{ __fleet_report.artifact }}"
        aggregate: false
      when: __fleet_sources | length > 0

    - name: Fail unless every merged job succeeded
      ansible.builtin.fail:
        msg: Not every job succeeded. See the verdict above.
      when: __fleet_sources | length > 0 and not __fleet_report.ok
