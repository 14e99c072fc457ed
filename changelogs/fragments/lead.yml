---
minor_changes:
  - The playbooks ``backup`` and ``restore`` end like an upgrade, with findings, a verdict, remedies and next steps.
    ``backup.json`` and ``restore.json`` have the fields ``findings`` and ``next_steps``.
bugfixes:
  - Ansible's ``task_timeout`` no longer ends the copy of a full backup, or a restore whose server starts slowly.
