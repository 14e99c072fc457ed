---
minor_changes:
  - A container of InfluxDB and one of CouchDB can share an inventory name and a state directory. ``fleet_container`` applies only
    to the product in the container that it names.
