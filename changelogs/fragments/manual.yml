---
minor_changes:
  - Each role's README lists its tasks in order, and says which of them does each step of the vendor's procedure.
bugfixes:
  - The modules' examples no longer use variables that nothing sets. They read passwords from the environment.
