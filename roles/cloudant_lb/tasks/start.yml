---
- name: Start HAProxy, or report why it fails
  block:
    - name: Start the HAProxy service
      ansible.builtin.service:
        name: "{{ cloudant_lb_service }}"
        state: started

  rescue:
    - name: Read the service's log
      ansible.builtin.command:
        argv: [journalctl, --no-pager, --output=cat, --since=-2min, --unit, "{{ cloudant_lb_service }}"]
      register: __cloudant_lb_log
      changed_when: false
      failed_when: false
      no_log: true  # logged URLs may contain credentials

    - name: Report the failed start
      ansible.builtin.fail:
        msg: "HAProxy did not start: {{ __cloudant_lb_log | dbfleet.upgrade.cloudant_lb('start_error', ansible_failed_result) }}"
