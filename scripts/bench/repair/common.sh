# shellcheck shell=bash disable=SC2034
# What the repair scripts share. Each is called right after a fault, knows what has happened, and checks nothing:
#
#   SCRIPT SOCKETS documented|fastest killed|wiped|lost VICTIM HEIR MEMBER MEMBER
#
# SOCKETS is a folder with an open SSH connection to each host but a lost one. HEIR is the spare, or the victim itself.
# A unit is restarted, because a large process needs up to a second to exit after its kill, and a start does nothing until then.
set -euo pipefail
sockets=$1 mode=$2 kind=$3 victim=$4 heir=$5 first=$6 second=$7

declare -A ip
while read -r address name; do ip[$name]=$address; done < <(getent hosts "$victim" "$heir" "$first" "$second")

# HOST COMMAND: runs COMMAND on HOST, over the open connection.
on() { ssh -F none -o BatchMode=yes -S "$sockets/$1" "$1" "$2"; }
