# Follows parse.awk. Prints the file with the edits in the variable etcd_config_edits, one a line: KEY=JSON or SECTION.KEY=JSON.
# Without JSON, the key is removed. All other text stays, and so do the comments. The file is parsed again after each change.

function splice(start, end, replacement) {
	text = substr(text, 1, start - 1) replacement substr(text, end)
	parse()
}

function blanks(count) { return sprintf("%" (count + 1) "s", "") }
function indentAt(position) { return substr(blanks(column(position)), 2) }
function lineEnd(position) { return position + index(substr(text, position), "\n") - 1 }
function beginsLine(position) { return substr(text, position - column(position), column(position)) ~ /^[ \t]*$/ }

# The comments between two positions, each followed by a new line that is indented like the first position.
function commentsIn(start, end,    position, comments) {
	for (position = start; position < end; position++) {
		if (position in isComment) comments = comments substr(text, position, lineEnd(position) - position) "\n" indentAt(start)
	}
	return comments
}

# Text needs no quotes in a block if YAML 1.1 cannot take it for anything else.
function blockValue(json) {
	if (json !~ /^"[A-Za-z\/]([A-Za-z0-9_.\/:,=-]*[A-Za-z0-9\/])?"$/ || tolower(json) ~ /^"(y|n|yes|no|on|off|true|false|null)"$/) return json
	return substr(json, 2, length(json) - 2)
}

# Adds a key at the end of a map. In a block, an empty `json` begins a section.
function append(map, name, json,    last, line) {
	last = size[map] > 0 ? child[map, size[map]] : 0
	if (isFlow[map]) {
		line = "\"" name "\": " (json == "" ? "{}" : json)
		if (last) splice(to[last], to[last], "," (beginsLine(keyAt[last]) ? "\n" indentAt(keyAt[last]) : " ") line)
		else splice(from[map] + 1, from[map] + 1, (beginsLine(to[map] - 1) ? "\n  " indentAt(to[map] - 1) : "") line)
		return
	}
	line = name ":" (json == "" ? "" : " " blockValue(json))
	if (last) splice(lineEnd(to[last]), lineEnd(to[last]), "\n" indentAt(keyAt[last]) line)
	else if (map == 1) splice(length(text) + 1, length(text) + 1, line "\n")
	else splice(lineEnd(to[map]), lineEnd(to[map]), "\n  " indentAt(keyAt[map]) line)
}

function replace(map, node, json,    head, old) {
	old = substr(text, from[node], to[node] - from[node])
	if (old == json || (kind[node] == "scalar" && "\"" value[node] "\"" == json)) return
	# The aliases must keep their value, so the key is given a second time.
	if (hasAnchor[node]) { append(map, key[node], json); return }
	if (!isFlow[map] && old !~ /^["']/) json = blockValue(json)
	head = substr(text, keyAt[node], from[node] - keyAt[node])
	if (head !~ /^[^\n]*:[ \t]+$/) { sub(/:([^:].*)?$/, "", head); head = head ": " }
	splice(keyAt[node], to[node], commentsIn(keyAt[node], to[node]) head json)
}

function remove(map, node,    start, end, comments, previous, position) {
	if (hasAnchor[node]) fail("has an anchor, so Quorate cannot remove that key", keyAt[node])
	start = keyAt[node]
	end = to[node]
	if (isFlow[map]) {
		for (position = 2; position <= size[map]; position++) if (child[map, position] == node) previous = child[map, position - 1]
		at = end
		skip()
		if (previous) start = to[previous]
		else if (sees("^,[ \t\n]*")) end = at + RLENGTH
		comments = commentsIn(start, end)
		splice(start, end, comments == "" ? "" : " " comments)
		return
	}
	end = lineEnd(end) + 1
	comments = commentsIn(start, end)
	sub(/ *$/, "", comments)
	splice(comments == "" ? start - column(start) : start, end, comments)
}

# The node of a section, or 0. An edit in a section that another one shares would change both.
function section(name,    node) {
	if (name == "") return 1
	node = find(1, name)
	if (node && (hasAnchor[node] || kind[node] !~ /map|null/)) fail("has an anchor, an alias or no section, so Quorate cannot edit " name, keyAt[node])
	return node
}

function set(sectionName, name, json,    map) {
	map = section(sectionName)
	if (!map) append(1, sectionName, "")
	else if (map != 1 && kind[map] == "null") splice(from[map], to[map], isFlow[1] ? "{}" : "")
	map = section(sectionName)
	if (find(map, name)) replace(map, find(map, name), json)
	else append(map, name, json)
}

function unset(sectionName, name,    map, isChanged) {
	while ((map = section(sectionName)) && find(map, name)) {
		remove(map, find(map, name))
		isChanged = 1
	}
	# etcd 3.6 rejects an empty peer-transport-security.
	if (isChanged && map > 1 && size[map] == 0) remove(1, map)
}

END {
	prepare()
	editCount = split(ENVIRON["etcd_config_edits"], edits, "\n")
	for (editIndex = 1; editIndex <= editCount; editIndex++) {
		if (!match(edits[editIndex], /=/)) continue
		editedJson = substr(edits[editIndex], RSTART + 1)
		depth = split(substr(edits[editIndex], 1, RSTART - 1), path, ".")
		if (editedJson == "") unset(depth > 1 ? path[1] : "", path[depth])
		else set(depth > 1 ? path[1] : "", path[depth], editedJson)
	}
	text = byteOrderMark text laterDocuments
	gsub(/\n/, lineEnding, text)
	printf "%s", text
}
