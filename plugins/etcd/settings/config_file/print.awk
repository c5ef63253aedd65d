# Follows parse.awk. Prints each setting as ETCD_KEY=VALUE, and one in a section as ETCD_SECTION__KEY=VALUE. The items of a list are
# joined by commas. Passwords and the token for discovery stay on the node.

function printNode(node, name,    position, item, joined) {
	node = resolved(node)
	if (kind[node] == "map") {
		# The keys of a map win over those that it merges from others.
		printMerged(find(node, "<<"), name)
		for (position = 1; position <= size[node]; position++) {
			item = child[node, position]
			if (key[item] ~ /^[a-z][a-z0-9-]*$/ && key[item] !~ /password|^token$/ && find(node, key[item]) == item) {
				printNode(item, name (name == "" ? "" : "__") key[item])
			}
		}
		return
	}
	joined = value[node]
	for (position = 1; position <= size[node]; position++) joined = joined (position > 1 ? "," : "") value[resolved(child[node, position])]
	gsub(/-/, "_", name)
	if (joined != "") print "ETCD_" toupper(name) "=" joined
}

function printMerged(node, name,    position) {
	if (kind[node] == "alias") printNode(node, name)
	else for (position = size[node]; position > 0; position--) printNode(child[node, position], name)
}

END { prepare(); printNode(1, "") }
