---
- name: Inspect the package, services, configuration and running version
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.detect}
