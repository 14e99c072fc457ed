---
# Continues a rollout on a schedule, and undoes one night on request. Copy this to .gitlab-ci.yml.
default:
  image: python:3.15
  before_script:
    - python3 -m venv .venv
    - . .venv/bin/activate
    - pip install --quiet -r requirements.txt
    - ansible-galaxy collection install -r requirements.yml
    - chmod 0600 "$SSH_KEY"
  artifacts:
    when: always
    paths: [fleet-report]
    reports:
      junit: fleet-report/junit.xml

variables:
  # The checkout is world-writable, so Ansible would ignore this file.
  ANSIBLE_CONFIG: $CI_PROJECT_DIR/ansible.cfg
  ANSIBLE_STDOUT_CALLBACK: dbfleet.upgrade.fleet
  ANSIBLE_PRIVATE_KEY_FILE: $SSH_KEY
  ANSIBLE_VAULT_PASSWORD_FILE: $VAULT_PASSWORD_FILE
  RUN_ID:
    value: ""
    description: The id of the run to undo

nightly:
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule" && $JOB != "recover"
  timeout: 6 hours
  resource_group: databases
  script:
    - ansible-playbook dbfleet.upgrade.fleet -i inventory.yml -e fleet_hosts=databases -e @rollout.yml

# Only the id selects the nodes. An empty id is refused.
undo:
  rules:
    - if: $CI_PIPELINE_SOURCE == "web" && $RUN_ID
  timeout: 6 hours
  resource_group: databases
  script:
    - ansible-playbook dbfleet.upgrade.rollback -i inventory.yml -e fleet_rollback_run="$RUN_ID"

# Returns the nodes that a canceled or failed job left out of service, and rolls back their unfinished upgrades.
# A canceled pipeline starts no further job, so create a schedule with JOB=recover, such as every 15 minutes.
recover:
  rules:
    - if: $JOB == "recover"
  timeout: 6 hours
  resource_group: databases
  script:
    - ansible-playbook dbfleet.upgrade.recover -i inventory.yml -e fleet_hosts=databases
