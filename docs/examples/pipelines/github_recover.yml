---
# Returns the nodes that a canceled or failed upgrade left out of service, and rolls back their unfinished upgrades.
# Copy this to .github/workflows/recover.yml on the default branch.
# It is a workflow of its own, because a job with "if: always()" does not outlast a forced cancel.
name: Recover the databases
"on":
  workflow_dispatch:
  workflow_run:
    workflows: [Upgrade the databases]
    types: [completed]

env:
  ANSIBLE_STDOUT_CALLBACK: dbfleet.upgrade.fleet
  ANSIBLE_PRIVATE_KEY_FILE: /run/secrets/ssh_key
  ANSIBLE_VAULT_PASSWORD_FILE: /run/secrets/vault_password

jobs:
  # It has no concurrency group: it would wait for a run that awaits approval. The nodes' locks protect an active run.
  recover:
    if: github.event.workflow_run.conclusion != 'success'
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v7
      - run: |
          python3 -m venv .venv
          echo "$PWD/.venv/bin" >> "$GITHUB_PATH"
      - run: pip install --quiet -r requirements.txt
      - run: ansible-galaxy collection install -r requirements.yml
      - run: exec ansible-playbook dbfleet.upgrade.recover -i inventory.yml -e fleet_hosts=influxdb
      - run: cat fleet-report/report.md >> "$GITHUB_STEP_SUMMARY"
        if: always()
