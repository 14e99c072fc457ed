---
- name: Check that a changed node is still healthy, and release the lock
  dbfleet.upgrade.fleet_step: {step: fleet.release}
