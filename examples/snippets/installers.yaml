# The keys to add to a service that an installer has built (docs/installers.md). Copy those of your installer.
# Run the installer itself with `-i others.yml -i members.yml`, and never use its playbooks that add or remove members.
# Each entry names the commit that it fits. It covers only the role of the service, on Debian 12.

# kubernetes-sigs/kubespray 46dbdd39. Like each run of Kubespray, provision.yml issues new certificates for all members:
#
#   - hosts: etcd
#     roles: [network_facts]
#     tasks:
#       - import_role: { name: etcd, tasks_from: check_certs }
#       - import_role: { name: etcd, tasks_from: gen_certs_script }
#   - hosts: "{{ lookup('env', 'QUORATE_HOSTNAME') }}"
#     roles: [kubespray_defaults, etcd_defaults, etcdctl_etcdutl]
#     tasks:
#       - copy:
#           src: "{{ local_release_dir }}/etcd-v{{ etcd_version }}-linux-{{ host_architecture }}/etcd"
#           dest: "{{ bin_dir }}/etcd"
#           mode: "0755"
#           remote_src: true
kubespray:
  inventory:
    groups: [etcd]
    vars: { etcd_member_name: "{id}", ip: "{address}" }
  provision:
    command: ansible-playbook -i others.yml -i "$QUORATE_INVENTORY" provision.yml

# vitabaks/autobase d10e6755. etcd.yml applies the role vitabaks.autobase.etcd to all members, because they share one
# certificate. The role's internal variable need_srv_cert signs it again with the new host's names.
autobase:
  inventory:
    groups: [etcd_cluster]
    vars: { bind_address: "{address}" }
  provision:
    command: >-
      ansible-playbook -i others.yml -i "$QUORATE_INVENTORY" etcd.yml
      --skip-tags etcd_start -e '{"need_srv_cert":true}'

# pgsty/pigsty c73d321d. The name of a new node must end with an unused etcd_seq, as n4 does.
pigsty:
  inventory:
    groups: [etcd]
    hostname: "{address}"
    vars: { etcd_seq: "{number}" }
  provision:
    command: >-
      ansible-playbook -i others.yml -i "$QUORATE_INVENTORY" --limit "$QUORATE_HOSTNAME" etcd.yml
      --skip-tags etcd_launch,etcd_auth

# sleighzy/ansible-zookeeper f9ebe74f. Its list of servers is static, so replacing a dead host needs allowPause. Quorate
# writes the same server.N lines as the role. With --limit, the role's template needs cached facts of the other hosts.
sleighzy:
  options:
    allowPause: true
  inventory:
    groups: [zookeeper-nodes]
    vars: { zookeeper_id: "{id}" }
  provision:
    command: ansible-playbook -i others.yml -i "$QUORATE_INVENTORY" --limit "$QUORATE_HOSTNAME" site.yml

# confluentinc/cp-ansible 84f6eab5, not tested with brokers or with Confluent's own jars. A successor takes the dead
# controller's node.id, and with it the same position in the inventory.
cp-ansible:
  inventory:
    groups: [kafka_controller]
  provision:
    command: >-
      ansible-playbook -i others.yml -i "$QUORATE_INVENTORY" --limit "$QUORATE_HOSTNAME"
      confluent.platform.kafka_controller -e '{"kafka_controller_health_checks_enabled":false}'
