---
bugfixes:
  - Tasks on a cluster's other members use that member's login, also if it is looked up by ``inventory_hostname``.
    They sent it the password of the task's own host, and failed with ``Incorrect sudo password``.
