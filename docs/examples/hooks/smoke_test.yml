---
- name: Run the application's query
  ansible.builtin.uri:
    url: "{{ smoke_test_url }}"
