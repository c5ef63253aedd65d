# The limits with which a Java member runs. A temporary instance needs them to load the member's data. Only numbers and switches are
# taken, because other flags name the member's files and ports, or contain secrets.

# UNIT DIR: prints the words and the flag variables of the running member, one on each line. It prints nothing for a stopped one.
quorate_java_process_words() (
	for pid in $(quorate_pids java "$1" "$2"); do
		quorate_process_start "$pid" '(JAVA_TOOL|JDK_JAVA|_JAVA)_OPTIONS' | quorate_with_argument_files "$pid" | sed '/^--$/d'
	done 2>/dev/null
)

# PREFIX TEXT: prints the largest size that follows the expression PREFIX, in bytes, or 0. Java takes 4g, 4096M and 0xfffff.
quorate_java_largest() (
	largest=0
	for size in $(printf '%s\n' "$2" | grep -oE -e "($1)(0x[0-9a-fA-F]{1,12}|[1-9][0-9]{0,12}[kKmMgG]?)" | sed -E "s/^($1)//"); do
		case $size in
		*[kK]) size=$((${size%?} << 10)) ;;
		*[mM]) size=$((${size%?} << 20)) ;;
		*[gG]) size=$((${size%?} << 30)) ;;
		esac
		largest=$((size > largest ? size : largest))
	done
	echo "$largest"
)

# TEXT…: prints -Xmx with the largest heap that one of these sets of flags gives. An empty set gives none, and one without a limit
# Java's default. The heap stays within the available memory, so that Java collects garbage before the kernel has to kill a process.
quorate_java_heap() (
	total=$(quorate_meminfo MemTotal) && available=$(quorate_available_memory) || exit
	largest=0
	for flags; do
		[ -n "$flags" ] || continue
		heap=$(($(quorate_java_largest '-Xmx|-XX:MaxHeapSize=' "$flags") / 1024))
		if [ "$heap" = 0 ]; then
			percent=$(quorate_java_largest -XX:MaxRAMPercentage= "$flags")
			# Java's default is 25% of the memory.
			heap=$((total * (percent > 0 ? percent : 25) / 100))
		fi
		largest=$((heap > largest ? heap : largest))
	done
	# All sizes are in KiB. Leave 96 MiB for what Java needs outside the heap.
	most=$((available - 98304))
	echo "-Xmx$(((largest < most ? largest : most) / 1024))m"
)
