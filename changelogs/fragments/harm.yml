---
bugfixes:
  - Wider access, including a new administrator, fails the node even if it looks like an edit during the run. A start script could turn off authentication.
