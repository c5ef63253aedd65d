# Recognizes etcd's binary without running it, for the adoption and the steps.

# FILE: it is etcd itself, whatever its name. Software that has etcd built in lacks the text of etcd's --version.
etcd_is_program() {
	grep -qsaF 'etcd Version: %s' -- "$1"
}
