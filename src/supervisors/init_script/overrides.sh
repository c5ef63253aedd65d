# Corrects what systemd reports of a unit that it generated from an init script. Such a unit stays active after its process has
# died, is neither enabled nor disabled, and has no user.

# UNIT: systemd generated it. It does so only if there is no real unit of that name.
init_script_is() {
	[ -e "/run/systemd/generator.late/$1" ] && [ -e "/etc/init.d/${1%.service}" ]
}

# UNIT: it is active, and has no process left.
init_script_died() {
	init_script_is "$1" && [ "$(plain_sv_value "$1" SubState)" = exited ]
}

# UNIT: copies lines PROPERTY=VALUE from standard input, with the values that a real unit would have.
init_script_corrected() {
	init_script_is "$1" || { cat; return; }
	init_script_boot=disabled init_script_edit=''
	! quorate_linked "$1" || init_script_boot=enabled
	! init_script_died "$1" || init_script_edit='s/^ActiveState=active$/ActiveState=failed/;s/^Result=success$/Result=exit-code/'
	sed "s/^UnitFileState=generated\$/UnitFileState=$init_script_boot/;s/^User=\$/User=$(init_script_user)/;$init_script_edit"
}

sv_check() {
	plain_sv_check "$1"
	init_script_corrected "$1" <unit.out >.unit && mv -- .unit unit.out
}

sv_show() (
	shown=$(plain_sv_show "$@") && printf '%s\n' "$shown" | init_script_corrected "$2"
)

sv_value() (
	shown=$(sv_show 10 "$1" "$2") && printf '%s\n' "$shown" | sed "s/^$2=//"
)

sv_state() {
	if init_script_died "$1"; then echo failed && return 3; else plain_sv_state "$1"; fi
}

# UNIT: every start begins with this. systemd would not start a unit that counts as active, so one whose process has died is stopped.
sv_reset() {
	if init_script_died "$1"; then sv_stop "$1" 60; fi
	plain_sv_reset "$1"
}

quorate_linked() {
	init_script_is "$1" || { plain_quorate_linked "$1"; return; }
	for quorate_link in /etc/rc[2-5].d/S[0-9][0-9]"${1%.service}"; do [ ! -e "$quorate_link" ] || return 0; done
	return 1
}

quorate_boot() {
	if init_script_is "$2"; then timeout 30 systemctl "$1" -q -- "$2"; else plain_quorate_boot "$@"; fi
}

# The script would write the pid file of the real service.
# Reads: unit (from the caller).
quorate_can_try() {
	! init_script_is "$unit" || { trial_why="an init script starts it"; return 1; }
	plain_quorate_can_try
}
