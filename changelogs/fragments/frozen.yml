---
bugfixes:
  - A host that freezes counts as unreachable within ``fleet_reconnect_timeout``, instead of holding the run forever.
    The playbooks now use SSH keepalives, unless you set ``ServerAliveInterval``.
