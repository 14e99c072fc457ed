---
# Saves a plan, and runs it after an approval. Copy this to .gitlab-ci.yml.
stages: [plan, upgrade]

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

plan:
  stage: plan
  rules:
    - if: $JOB != "recover"
  script:
    - ansible-playbook dbfleet.upgrade.influxdb -i inventory.yml -e fleet_plan_only=true

upgrade:
  stage: upgrade
  rules:
    - if: $JOB != "recover"
      when: manual
  allow_failure: false  # otherwise a manual job that fails leaves the pipeline green
  timeout: 12 hours
  resource_group: databases
  script:
    - ansible-playbook dbfleet.upgrade.influxdb -i inventory.yml -e fleet_plan=fleet-report/plan.json

# Returns the nodes that a canceled or failed job left out of service, and rolls back their unfinished upgrades.
# A canceled pipeline starts no further job, so create a schedule with JOB=recover, such as every 15 minutes.
recover:
  stage: upgrade
  rules:
    - if: $JOB == "recover"
  timeout: 6 hours
  resource_group: databases
  script:
    - ansible-playbook dbfleet.upgrade.recover -i inventory.yml -e fleet_hosts=influxdb
