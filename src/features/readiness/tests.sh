# Tests what the emergencies of every service need on a node. They change nothing; see node_tests.ts.

# DIR…: data is set aside, and a recovery is prepared, next to these directories; in a mount point, inside it.
# Reads: quorate_next (from quorate_next).
quorate_needs_renaming() {
	for quorate_one; do
		quorate_next "$quorate_one" && quorate_needs_writable "${quorate_next%/*}/" || return
	done
}

# The test restore of a backup runs in a temporary unit with a private network (src/node/shell/backup_scratch.sh).
# Reads: quorate_holder (from quorate_scratch_network); quorate_version (from quorate_can_isolate).
quorate_needs_scratch() {
	quorate_otherwise="or set policy.backup.verify to false"
	quorate_needs_programs "$quorate_otherwise" systemd-run nsenter || return
	quorate_can_isolate ||
		{ quorate_refuse "systemd $quorate_version cannot run the temporary unit, which needs the features of 240" "upgrade systemd, $quorate_otherwise"; return; }
	quorate_scratch_network 2>/dev/null ||
		{ quorate_refuse "the host cannot create a private network" "install unshare and ip, and allow user namespaces; $quorate_otherwise"; return; }
	[ -z "$quorate_holder" ] || kill "$quorate_holder"
}
