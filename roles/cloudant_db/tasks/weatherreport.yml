---
# weatherreport exits with 1 whenever it prints anything, so only its output counts.
# It briefly creates a file in the data directory.
- name: Run weatherreport
  ansible.builtin.command:
    argv:
      - sh
      - -c
      # It needs escript from the bundled Erlang runtime.
      - for bin in "${0%/*}"/../erts-*/bin; do PATH=$bin:$PATH; done; exec timeout 120 "$0" -c "$1"
      - "{{ cloudant_db_weatherreport }}"
      - "{{ cloudant_db_etc_dir }}"
  register: __cloudant_db_weather
  check_mode: false
  changed_when: false
  failed_when: false
