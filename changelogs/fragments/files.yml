---
minor_changes:
  - A full backup includes the small files that the server's settings name, such as CA certificates and collectd's ``typesdb``,
    and the directories of its logs. Its result and manifest name any such file that it lacks.
  - The manual has recipes to restore InfluxDB 1.x, 2.x and CouchDB by hand, also on an empty machine.
bugfixes:
  - A restore keeps a certificate that was renewed after the backup, and the links to it, which other services may share.
    It says if the restored server's certificate has expired.
  - A file that a NAS has added to a backup, such as ``.DS_Store``, causes a warning and no longer a refusal.
  - A backup of CouchDB includes the empty index directory of Nouveau or Clouseau, and a restore restarts their services.
  - A backup's ``manifest.json`` is refused by name if it exceeds 4 MiB or 32 levels of nesting, or is not a regular file.
    It could exhaust the node's memory, and stop the use of other backups.
