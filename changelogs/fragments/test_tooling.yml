---
minor_changes:
  - >-
    ``make real CHAIN="1.6.7 1.8.10 1.12.4"`` tests consecutive InfluxDB upgrades and their rollbacks with your packages,
    production-shaped data and active clients. ``make real`` is now documented in ``docs/real-packages.md``.
  - >-
    ``make test`` runs a smaller matrix; ``make test-all`` runs all of it.
