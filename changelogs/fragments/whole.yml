---
breaking_changes:
  - A full backup checks the server's data. The files of a damaged server, or of a backup that fails its trial, are saved,
    but the run fails unless ``fleet_accept`` has the finding, usually ``data-damaged``. The manifest records the cause.
  - An upgrade that relies on an earlier full backup stops with the blocker ``full-backup`` if that one is more than a day old,
    unless the upgrade has already begun.
minor_changes:
  - influxdb_data_check - the option ``files_only`` checks a server that is down or refuses the login.
bugfixes:
  - The playbook ``restore`` chooses the newest backup that is whole on every member, and names those that it passes over.
    A damaged one needs ``data-damaged`` in ``fleet_accept``.
  - A full backup is written even if the data's disk or the state directory is nearly full.
  - influxdb_data_check - finds a WAL segment that was emptied while the server runs.
