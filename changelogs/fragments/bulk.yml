---
bugfixes:
  - >-
    InfluxDB - verification by query, the comparison of replicas, truncation and migration read a wide measurement in parts.
    One query could take gigabytes of the live server's memory. These reads can take longer now.
  - InfluxDB 0.7 and 0.8 - future points, and columns with a dot in their name, are read in smaller responses.
