---
trivial:
  - The tests use real CouchDB 3.2.2 and 3.3.1, and the rpm test images no longer contain Debian's package tools.
