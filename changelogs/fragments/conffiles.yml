---
bugfixes:
  - node_package, node_swap - after a rollback with a rebuilt package, dpkg and rpm treated edited configuration files as unedited, and the next
    package update replaced them. Edited, unedited and deleted files now keep their state, also with packages that earlier versions staged.
  - node_package - a rebuilt package no longer contains dpkg's obsolete configuration files, and no longer makes rpm erase ghost files.
minor_changes:
  - The warning ``config-unprotected`` reports nodes on which an earlier rollback left edited configuration files marked as unedited.
    ``node_info`` returns those files as ``node.unprotected_conffiles``.
