# Finds a unit of Quorate that hides another; see src/node/hidden_unit.ts.

# FILE: part of the node check, for a unit of Quorate in /etc. Answers `hidden-unit` with FILE and the unit that it hides.
systemd_check_hidden() {
	for systemd_file in /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system; do
		[ -f "$systemd_file/${1##*/}" ] || continue
		! grep -qF '(kept by Quorate)' -- "$1" || tell hidden-unit "$1 $systemd_file/${1##*/}"
		return
	done
}
