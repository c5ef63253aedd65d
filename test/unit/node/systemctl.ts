/**
 * The fake `systemctl` that all tests share. It reads the unit's properties from the file `unit`, and logs
 * each call that changes something to `calls`. A script from `Host.onSystemctl` runs first, with the same
 * arguments and with the host's folder in `$root`. That script may `exit`.
 */
export const systemctlIn = (root: string): string => `
root=${root}
value() { sed -n "s/^$1=//p" "$root/unit"; }
put() { sed -i "/^$1=/d" "$root/unit" && echo "$1=$2" >>"$root/unit"; }
case $1 in show | show-environment | is-active | is-enabled | cat | --version) ;; *) echo "$*" >>"$root/calls" ;; esac
[ ! -e "$root/bin/systemctl.$1" ] || . "$root/bin/systemctl.$1"
case $1 in
--version) echo 'systemd 252 (stub)' ;;
show) if [ "$4" = --value ]; then value "$3"; else cat "$root/unit"; fi ;;
show-environment) echo PATH=/usr/bin ;;
is-active) value ActiveState ;;
is-enabled) value UnitFileState ;;
stop)
	[ ! -e "$root/stopping" ] || . "$root/stopping"
	sed -i 's/^ActiveState=.*/ActiveState=inactive/' "$root/unit" ;;
esac
`;
