---
# Settings for all scenarios: lab nodes, reached over SSH through the lab's inventory.
# A scenario sets LAB_UP to the options of "lab up". Several fleets are separated by "and".
# With LAB_PACKAGES, it builds the packages of only that product.
prerun: false
driver:
  name: default
  options:
    managed: false
ansible:
  playbooks:
    create: ../shared/create.yml
    destroy: ../shared/destroy.yml
  cfg:
    defaults:
      pipelining: true
    ssh_connection:
      # Only for testinfra, which does not read ansible_ssh_args from the inventory. It must not keep connections for long:
      # a later fleet may get the same addresses.
      ssh_args: -o ControlMaster=auto -o ControlPersist=2s -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
verifier:
  name: testinfra
  env:
    # testinfra does not template the inventory's ansible_user, and prefers this.
    ANSIBLE_REMOTE_USER: root
  options:
    hosts: ansible://influxdb
scenario:
  # No "destroy" first: "create" replaces a leftover fleet.
  test_sequence:
    - create
    - prepare
    - converge
    - side_effect
    - idempotence
    - verify
    - destroy
