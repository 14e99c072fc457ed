---
bugfixes:
  - A saved plan that accepted the loss of a few points no longer approves that of millions. The number may grow tenfold, or to 1,000.
  - A newly saved plan approves a blocker by all of its databases, shards or clients, including those that its message only counts.
minor_changes:
  - The blocker of a preflight hook can list ``subjects``. A saved plan then approves it by those names, whatever its message.
  - In ``report.json``, findings have ``kind``, ``subjects`` and ``amount``, and nodes have ``reason_kind``.
    A plan lists its ``release_notes``, in place of a prefix in ``notes``.
  - A module's error that has a remedy is also returned in ``msg_parts``, as ``problem``, ``expected`` and ``remedy``.
