---
- name: Undo the failover
  block:
    - name: Return the balancer to service
      ansible.builtin.include_tasks: return_to_service.yml

  rescue:
    - name: Append the error
      ansible.builtin.set_fact:
        __cloudant_lb_failure: "{{ __cloudant_lb_failure }} {{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"
