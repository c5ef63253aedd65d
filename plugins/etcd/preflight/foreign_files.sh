# Finds files in a data directory that are not etcd's. They may belong to something else, so they block the repair of a wiped member.

# DIR: prints the names in a data directory that are neither etcd's nor left by common tools. The directory is often the home of
# etcd's user, so it gets the files of /etc/skel and those of Ansible. Packages and Git leave .keep files, Kubernetes' migration
# tool version.txt.
etcd_foreign_files() {
	etcd_foreign=''
	for entry in "$1"/* "$1"/.[!.]* "$1"/member/*; do
		[ -e "$entry" ] || continue
		case ${entry#"$1"/} in
		lost+found | .quorate-* | member | member/snap | member/wal | member/wal.tmp | fixtures | version.txt) ;;
		.keep | .keep_* | .gitkeep | .ansible | .ansible_async | .cache | .config | .local | .ssh) ;;
		.bashrc | .bash_logout | .bash_profile | .bash_history | .profile | .kshrc | .zshrc | .zprofile | .lesshst | .viminfo) ;;
		*) [ -e "/etc/skel/${entry#"$1"/}" ] || etcd_foreign=${etcd_foreign:+$etcd_foreign, }${entry#"$1"/} ;;
		esac
	done
	printf %s "$etcd_foreign"
}
