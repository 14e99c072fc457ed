---
major_changes:
  - Packages - upgrade and roll back InfluxDB, CouchDB and HAProxy on rpm hosts. One run can mix rpm and dpkg hosts.
  - Packages - upgrade and roll back InfluxDB nodes that were installed from a ``.tar.gz`` archive.
minor_changes:
  - Packages - ``fleet_package`` and ``fleet_rollback_package`` accept a plain path or URL, and checksums as in ``get_url``.
  - Packages - ``fleet_target_version`` defaults to the package's version.
  - Packages - read .deb files compressed with zstd or bzip2. Preflight checks that the node's dpkg supports them.
  - fleet_package - cache package metadata in ``cache_dir``.
  - node_install_info, node_package, node_swap - add the option ``binary`` for archive installs.
bugfixes:
  - Packages - after a rollback with a rebuilt package, the next package update overwrote edited configuration files. To find affected nodes, run
    with ``--check`` and look for ``config-unprotected``. ``node_info`` returns the files as ``node.unprotected_conffiles``.
  - Packages - report a damaged rpm header or archive instead of crashing or exhausting memory.
  - node_info - do not report changed arguments for a service that a script starts.
  - node_package - a rebuilt package no longer contains dpkg's obsolete configuration files, or makes rpm erase ghost files.
  - node_swap - report a crash at startup immediately and with its signal, even if the start script keeps waiting.
  - node_swap - restore the service's runtime directory and PID file if a package script removes them.
  - node_swap - if a package script stops the server, count downtime from its last response.
