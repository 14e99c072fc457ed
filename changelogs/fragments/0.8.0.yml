---
release_summary: >-
  The collection is tested on Python 3.15, on the controller and on the nodes.
breaking_changes:
  - Packages compressed with zstd are read with the standard library. On a controller with Python before 3.14, install
    ``requirements.txt`` again, which has ``backports.zstd`` in place of ``zstandard``.
bugfixes:
  - On a node with Python 3.14 or later, modules with parallel requests no longer start a second interpreter that warns of leaked semaphores.
  - A server's certificate file, or dpkg's list of a package's files, can contain text that is not UTF-8.
