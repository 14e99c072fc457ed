---
bugfixes:
  - Text that a login script, a logout script, sudo or PAM prints is no longer read as the output of a command.
    A warning such as ``unable to resolve host`` made a valid InfluxDB 1.x configuration ``config-unreadable``.
