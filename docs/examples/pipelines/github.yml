---
# Saves a plan, and runs it after an approval. Copy this to .github/workflows/upgrade.yml.
# Keep each "exec": a cancel signals only the step's own process, and Ansible would otherwise go on.
name: Upgrade the databases
"on": workflow_dispatch
concurrency: databases

env:
  ANSIBLE_STDOUT_CALLBACK: dbfleet.upgrade.fleet
  ANSIBLE_PRIVATE_KEY_FILE: /run/secrets/ssh_key
  ANSIBLE_VAULT_PASSWORD_FILE: /run/secrets/vault_password

jobs:
  plan:
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v7
      - run: |
          python3 -m venv .venv
          echo "$PWD/.venv/bin" >> "$GITHUB_PATH"
      - run: pip install --quiet -r requirements.txt
      - run: ansible-galaxy collection install -r requirements.yml
      - run: exec ansible-playbook dbfleet.upgrade.influxdb -i inventory.yml -e fleet_plan_only=true
      - run: cat fleet-report/report.md >> "$GITHUB_STEP_SUMMARY"
        if: always()
      - uses: actions/upload-artifact@v7
        with: {name: plan, path: fleet-report}

  upgrade:
    needs: plan
    runs-on: self-hosted
    environment: databases
    timeout-minutes: 720
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: {name: plan, path: fleet-report}
      - run: |
          python3 -m venv .venv
          echo "$PWD/.venv/bin" >> "$GITHUB_PATH"
      - run: pip install --quiet -r requirements.txt
      - run: ansible-galaxy collection install -r requirements.yml
      - run: exec ansible-playbook dbfleet.upgrade.influxdb -i inventory.yml -e fleet_plan=fleet-report/plan.json
      - run: cat fleet-report/report.md >> "$GITHUB_STEP_SUMMARY"
        if: always()
      - uses: actions/upload-artifact@v7
        if: always()
        with: {name: report, path: fleet-report}
