---
- name: Begin to measure the virtual address
  ansible.builtin.include_tasks: watch.yml
  vars:
    cloudant_lb_watch: started

- name: Go back while another one serves
  block:
    - name: Take the balancer out of service
      ansible.builtin.include_tasks: leave.yml
      when:
        - cloudant_lb_node.resume is none
        - fleet_failure | length == 0

    - name: Put the old release back, or finish what was begun
      ansible.builtin.include_tasks: "back_{{ cloudant_db_flavour }}.yml"

    - name: Prove that it runs
      ansible.builtin.include_tasks: version.yml
      vars:
        cloudant_lb_wanted: "{{ fleet_serving }}"

    - name: Put the balancer back into service
      ansible.builtin.include_tasks: serve.yml

    - name: Note that it serves
      ansible.builtin.set_fact:
        fleet_standing: ""

  rescue:
    - name: Record whether the node is out of service
      ansible.builtin.set_fact:
        fleet_out_of_service: "{{ cloudant_lb_is_out }}"

    - name: Fail, and say whether it stays out of service
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }} {{ cloudant_lb_out_of_service if cloudant_lb_is_out else '' }}"

  always:
    - name: End the measurement
      ansible.builtin.include_tasks: watch.yml
      vars:
        cloudant_lb_watch: stopped

    - name: Note for how long nobody answered
      ansible.builtin.set_fact:
        fleet_swap: "{{ fleet_swap | dbfleet.upgrade.cloudant_lb('watched', __cloudant_lb_watched) }}"
      when: fleet_swap | length > 0
