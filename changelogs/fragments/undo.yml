---
minor_changes:
  - The playbook ``restore`` undoes the last restore with ``fleet_backup_name=undo``, and the last two with ``undo-2``. It puts back the
    data, the configuration and the version, without the backup's storage. ``rollback`` names that command, and ``cleanup`` says
    when it ends the undo.
  - A restore keeps the package or image that it replaces, also on the members of a cluster and on a server that is down.
    It says beforehand if it cannot be undone.
