---
- name: Start monitoring the virtual address
  ansible.builtin.include_tasks: watch.yml
  vars:
    cloudant_lb_watch: started

- name: Upgrade while a peer serves
  block:
    - name: Take the balancer out of service
      ansible.builtin.include_tasks: leave_service.yml
      when: cloudant_lb_node.resume is none

    - name: Install the version
      ansible.builtin.include_tasks: "install_{{ cloudant_db_flavour }}.yml"

    - name: Return the balancer to service
      ansible.builtin.include_tasks: return_to_service.yml

    - name: Record that the balancer serves
      ansible.builtin.set_fact:
        fleet_standing: ""
        fleet_swap: "{{ fleet_swap | dbfleet.upgrade.cloudant_lb('noted', __moved) if cloudant_lb_seen[0].holds != cloudant_lb_mark.held else fleet_swap }}"
      vars:
        __moved: >-
          The virtual address is now at {{ cloudant_lb_seen | dbfleet.upgrade.cloudant_lb('holders') | join }}:
          keepalived did not fail back (nopreempt, or its priority).

  rescue:
    - name: Record the error
      ansible.builtin.set_fact:
        __cloudant_lb_failure: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"

    # The engine rolls back a swap. This only undoes the failover.
    - name: Return the unchanged balancer to service
      ansible.builtin.include_tasks: unchanged.yml
      when:
        - fleet_swap | length == 0
        - fleet_standing | length == 0
        - cloudant_lb_mark | length > 0

    - name: Report the failure and the balancer's state
      ansible.builtin.fail:
        msg: "{{ __cloudant_lb_failure }} {{ cloudant_lb_out_of_service if cloudant_lb_is_out and __stays else '' }}"
      vars:
        __stays: "{{ fleet_standing | length == 0 and (fleet_swap | length == 0 or fleet_rollback != 'auto') }}"

  always:
    - name: Stop monitoring the virtual address
      ansible.builtin.include_tasks: watch.yml
      vars:
        cloudant_lb_watch: stopped
