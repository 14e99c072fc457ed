---
- name: Copy configuration, unit and environment files
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.back_up}
