---
# For the scenarios' own plays. The inventory's logins print warnings, and are undefined for localhost.
ansible_user: root
ansible_become_password: ""
