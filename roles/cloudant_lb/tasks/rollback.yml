---
- name: Start monitoring the virtual address
  ansible.builtin.include_tasks: watch.yml
  vars:
    cloudant_lb_watch: started

- name: Roll back while a peer serves
  block:
    - name: Take the balancer out of service
      ansible.builtin.include_tasks: leave_service.yml
      when:
        - cloudant_lb_node.resume is none
        - fleet_failure | length == 0

    - name: Restore the old version, or finish a one-way change
      ansible.builtin.include_tasks: "rollback_{{ cloudant_db_flavour }}.yml"

    - name: Verify the running version
      ansible.builtin.include_tasks: "version_{{ cloudant_db_flavour }}.yml"
      vars:
        cloudant_lb_wanted: "{{ fleet_serving }}"

    - name: Return the balancer to service
      ansible.builtin.include_tasks: return_to_service.yml

    - name: Record that the balancer serves
      ansible.builtin.set_fact:
        fleet_standing: ""

  rescue:
    - name: Record whether the node is out of service
      ansible.builtin.set_fact:
        fleet_out_of_service: "{{ cloudant_lb_is_out }}"

    - name: Report the failure and the balancer's state
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }} {{ cloudant_lb_out_of_service if cloudant_lb_is_out else '' }}"

  always:
    - name: Stop monitoring the virtual address
      ansible.builtin.include_tasks: watch.yml
      vars:
        cloudant_lb_watch: stopped
