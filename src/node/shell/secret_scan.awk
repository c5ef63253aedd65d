# Finds the secrets in settings: units, environment files, properties, JAAS, INI, YAML, JSON and command lines. The names of secrets
# come from src/model/text/secret.ts. quorate_mask_secrets in secrets.sh lists the options.

function is(text, pattern) { return tolower(text) ~ ENVIRON["quorate_" pattern] }
function is_named(name) { return is(name, "secret_name") || is(name, "suspect_name") && !is(name, "about_secret") }
function is_plain(value) { return value == "" || is(value, "switch") || is(value, "usual_path") }
function is_public(word) { return index(" " public " ", " " word " ") }
function note(value) {
	if (list == "" || length(value) < 4 || is_plain(value) || noted[value]++) return
	if (list == "-") print value; else print value >>list
}

# A log may repeat a secret without its escapes, or only a part of it.
function hide(value,   parts, count, at, sum, bare) {
	gsub(/\\\n[ \t]*/, "", value)
	note(value)
	for (at = 1; at <= length(value); at++) bare = bare substr(value, at += (substr(value, at, 1) == "\\"), 1)
	note(bare)
	count = split(value, parts, /[ \t:=@",;]+/)
	for (at = 1; at <= count; at++) if (!is_public(parts[at])) note(parts[at])
	if (compare) for (at = 1; at <= length(value); at++) sum = (sum * 257 + code[substr(value, at, 1)]) % 65521
	return mask sum
}

# The length of the text before the quote that closes it, or -1.
function closed(text, quote,   at) {
	for (at = 1; at <= length(text); at++) {
		if (substr(text, at, length(quote)) == quote && substr(text, at + length(quote), 1) ~ /^[] \t;,}"\047\\]?$/) return at - 1
		if (substr(text, at, 1) == "\\") at++
	}
	return -1
}

function take(size,   text) { text = substr(rest, 1, size); rest = substr(rest, size + 1); return text }
# Takes a value from the rest of the line. `outer` is a quote that was opened before its name.
function value_of(is_whole, outer,   quote, size, value) {
	if (!is_literal || !is_whole) quote = match(rest, /^\\?["\047]/) ? take(RLENGTH) : ""
	# The options of a JAAS module are judged one by one.
	if (rest ~ /^([A-Za-z0-9_.$]+[ \t\\\n]+)?(required|requisite|sufficient|optional)[ \t\\;]/) return quote
	if (quote outer != "") size = closed(rest, quote != "" ? quote : outer)
	else if (is_whole) size = length(rest)
	else size = match(rest, /["\047]?;?([ \t]|$)/) - 1
	if (size < 0 || rest ~ /^[|>][-+0-9]*$/) { size = length(rest); in_block = !is_literal }
	value = take(size)
	return quote (is_plain(value) ? value : hide(value))
}

function is_login(name,   halves) {
	if (tolower(name) !~ /user$|^-[a-z]?[a-z]?[a-z]?[a-z]?u$/ || !match(rest, /^["\047]?[A-Za-z][^ :]*:[^ "\047]+/)) return 0
	split(substr(rest, 1, RLENGTH), halves, ":")
	return halves[1] != halves[2] && halves[2] !~ /^\/\//
}

function by_name(line,   done, name, is_first, sign, outer) {
	for (rest = line; match(rest, /[A-Za-z0-9_.@-]+/);) {
		name = substr(rest, RSTART, RLENGTH)
		done = done take(RSTART - 1)
		take(length(name))
		is_first = done ~ /^[ \t]*(- +)?([a-z]+ )*["\047]?$/
		outer = substr(done, length(done))
		done = done name
		if (match(rest, /^["\047]?[ \t]+=[ \t]*|^["\047]?=|^["\047][ \t]*:[ \t]*|^:[ \t]+/) || is_first && match(rest, /^[ \t]*:[ \t]*/)) sign = take(RLENGTH)
		else if (name ~ /^-./ && match(rest, /^(["\047],|["\047]?[ \t])[ \t\\\n]*/) && substr(rest, RLENGTH + 1) !~ /^["\047]?-/) sign = take(RLENGTH)
		else if (done ~ /^[ \t]*[^ \t]+$/ && is_first && rest !~ /^[a-z_ ]+= *[^= ]/ && match(rest, /^[ \t]+/)) sign = take(RLENGTH)
		else continue
		if (match(rest, is_first ? "^([ \t]|\\\\\n)+" : "^\\\\\n[ \t]*")) sign = sign take(RLENGTH)
		else if (rest ~ /^ "[^=]*"/) sign = sign take(1)
		done = done sign
		if (!is_named(name) && !is_login(name) && !(name == "value" && after_name) && name !~ /^StandardInput(Text|Data)$/) continue
		if (rest == "" && sign ~ /:/) in_block = !is_literal
		# In OPTS="-Dpassword=a -Db=c" the quote belongs to all flags.
		if (outer !~ /["\047]/ || sign ~ /^["\047]/ || name ~ /^-/ && rest ~ /^[^ "\047]*[ \t\\\n]+-/) outer = ""
		done = done value_of(is_first, outer)
	}
	return done rest
}

# The login of curl, or of `etcdctl user add`. Its user may be a variable, a number, or empty.
function by_command(line,   done, gap, lead, login) {
	gap = "[ \t\\\\\n]+"
	lead = "user" gap "(add|passwd)" gap "(-[^ \t]*" gap ")*"
	if (line ~ /curl[ \t]/) lead = lead "|[ \t](-[A-Za-z]*[uU](" gap ")?|--(proxy-)?user" gap ")"
	for (rest = line; match(rest, "(" lead ")[\"\047]?([A-Za-z0-9_$%][^ \t:\"\047]*)?:");) {
		done = done take(RSTART - 1)
		login = take(RLENGTH)
		done = done login
		if (rest !~ /^\/\//) done = done value_of(0, match(login, /["\047]/) ? substr(login, RSTART, 1) : "")
	}
	return done rest
}

function by_form(line,   done, word, size, login) {
	if (match(line, /-----BEGIN[A-Z ]*PRIVATE KEY/)) {
		in_block = !is_literal && line !~ /-----END/
		line = substr(line, 1, RSTART - 1) hide(substr(line, RSTART))
	}
	for (rest = line; match(rest, /:\/\/[^\/ ]+@/);) {
		size = RLENGTH - 4
		done = done take(RSTART + 2)
		word = take(size)
		done = done substr(word, 1, index(word, ":")) hide(substr(word, index(word, ":") + 1))
	}
	line = done rest
	# The other directives of a unit take names and keywords.
	if (!opaque || line ~ /^[ \t]*[A-Z]+[a-z][A-Za-z]*=/ && line !~ /^[ \t]*(Exec|Environment=)/) return line
	done = ""
	for (rest = line; match(rest, /[^ \t\n"\047=]+/);) {
		size = RLENGTH
		done = done take(RSTART - 1)
		word = take(size)
		if (match(rest, /^==?([ \t"\047]|$)/) && (done ~ /[=:] *["\047]?$/ || rest ~ /^==/)) word = word take(rest ~ /^==/ ? 2 : 1)
		if (word ~ /^-p/) { done = done "-p"; word = substr(word, 3) }
		# The password of USER:PASSWORD. A digest of an image is public.
		if (word !~ /^sha[0-9]+:/ && match(word, /^[A-Za-z][A-Za-z0-9_.-]*:/)) {
			login = substr(word, 1, RLENGTH)
			word = substr(word, RLENGTH + 1)
		} else login = ""
		done = done login (is_opaque(word, done) ? hide(word) : word)
	}
	return done rest
}

function is_opaque(word, before) {
	if (length(word) < 12 || word !~ /^[A-Za-z0-9][A-Za-z0-9+\/=_-]*$/ || word !~ /[a-z]/ || word !~ /[0-9]/) return 0
	if (rest ~ /^ *=/ || word ~ /^[0-9]+[a-z]?[a-z]$/ || is_public(word)) return 0
	return tolower(before == "" ? flag "=" : before) !~ /(name|id|host|user|group|cluster|image)["\047]?[ =:]+["\047]?$/
}

function emit(line) { if (list != "-") print line }
# A secret may be on the lines after its name: after a flag, after `name:` in a manifest, or in a block of YAML.
function scan(line,   masked) {
	sub(/[ \t]+$/, "", line)
	if (line ~ /^$|^[ \t]*(- +)?(\[|["\047]?[A-Za-z_-][A-Za-z0-9_. -]*["\047]?(:( |$)|=[^="\047]|=["\047].))/) in_block = 0
	rest = line
	masked = match(rest, /^[ \t]*(- +)?/) ? take(RLENGTH) : ""
	if (in_block || flag != "" && rest !~ /^["\047]?-/ && (is_named(flag) || is_login(flag))) {
		masked = masked value_of(1, "")
		masked = masked by_name(rest)
	} else masked = by_name(line)
	emit(by_form(by_command(masked)))
	gsub(/^[ \t]*(- +)?|["\047]/, "", line)
	flag = line ~ /^--?[A-Za-z][A-Za-z_.-]*$/ ? line : ""
	after_name = sub(/^name: +/, "", line) && is_named(line)
}

function finish() { if (held != "") scan(substr(held, 1, length(held) - 2)); held = flag = ""; in_block = 0 }
BEGIN { mask = "(secret)"; for (at = 1; at < 256; at++) code[sprintf("%c", at)] = at }
{ sub(/\r$/, "") }
!literal && /^(@@ |# \/)[^ ]*$/ { finish(); section = $2; emit($0); next }
{ is_literal = literal || section == "environ" || section == "cmdline" }
!is_literal && /^[ \t]*([#;!]|\/\/)/ { next }
!is_literal && /(^|[^\\])(\\\\)*\\$/ { held = held $0 "\n"; next }
{ scan(held $0); held = "" }
END { finish() }
