# shellcheck shell=bash
# Repairs a Ceph monitor by hand; see common.sh. The documented commands remove a lost monitor, ask the quorum for the key and the
# map, create a store, and start it. The fastest script needs no quorum for its store: it copies a member's key, and writes a map
# for the cluster FSID. That is unsafe for a wiped monitor, which may vote before the others have formed a quorum without it.
# shellcheck source=scripts/bench/repair/common.sh
. "${0%/*}/common.sh"

# HOST: prints the name of the monitor on HOST.
name() { printenv "MONITOR_$1" || echo "$1"; }
old=$(name "$victim") new=$(name "$heir")

if [ "$kind" = killed ]; then
	on "$victim" "systemctl restart ceph-mon@$old"
	exit
fi

keyring=/var/lib/ceph/mon/ceph-$(name "$first")/keyring
ceph="ceph -c /dev/null -m ${ip[$first]},${ip[$second]} --name mon. --keyring $keyring"
# HOST: prints the option of monmaptool that adds the monitor on HOST.
entry() { echo "--addv $(name "$1") [v2:${ip[$1]}:3300,v1:${ip[$1]}:6789]"; }
remove() { [ "$kind" != lost ] || on "$first" "$ceph mon remove $old"; }

# COMMAND: reads an archive with the file `keyring`. COMMAND completes the file `map`.
create() {
	on "$heir" "set -ef; cd \$(mktemp -d); tar -x; $1
		chown -R ceph:ceph .
		install -d -o ceph -g ceph /var/lib/ceph/mon/ceph-$new
		ceph-mon -c /dev/null --mkfs -i $new --monmap \$PWD/map --keyring \$PWD/keyring --setuser ceph --setgroup ceph"
}

if [ "$mode" = fastest ]; then
	remove &
	on "$first" "tar -C ${keyring%/*} -c keyring" |
		create "monmaptool --create --fsid $FSID $(entry "$first") $(entry "$second") $(entry "$heir") map"
	wait $!
else
	remove
	on "$first" "set -e; cd \$(mktemp -d); $ceph auth get mon. -o keyring; $ceph mon getmap -o map; tar -c keyring map" |
		create "monmaptool --print map | grep -q 'mon.$new\$' || monmaptool map $(entry "$heir")"
fi
on "$heir" "systemctl restart ceph-mon@$new && systemctl enable -q ceph-mon@$new"
# A removal is answered before it is committed, and an election may discard it.
[ "$kind" != lost ] || on "$first" "until $ceph mon remove $old 2>&1 | grep 'already been removed'; do :; done"
