---
bugfixes:
  - Wider access, including a new administrator, fails the node even if it looks like an edit during the run. A start script could turn off authentication.
  - The list for configuration management names every changed setting, a kept unit, removed packages and a container's edited InfluxDB configuration.
minor_changes:
  - If a server stops or restarts while a run only inspects it, the result says so first (``server-interrupted``).
