---
bugfixes:
  - Text that a login script, a logout script, sudo or PAM prints is no longer read as the output of a command.
    A warning such as ``unable to resolve host`` made a valid InfluxDB 1.x configuration ``config-unreadable``.
  - The playbooks no longer fail on ``localhost`` if ``group_vars/all`` has logins that are valid only for the nodes,
    if the inventory lists ``localhost`` without a local connection, or if it lists the controller as ``127.0.0.1``.
  - The roles' API modules run with the Python of Ansible if that has the libraries, whatever ``ansible_python_interpreter`` the controller inherits.
  - Hosts outside the run whose variables cannot be read, as in another team's vault, no longer fail it.
    One that may be a member of a selected cluster is reported as ``peer-unhealthy``.
  - The ``status`` playbook reports a node with a wrong ``become`` password as unreachable, instead of leaving it out.
