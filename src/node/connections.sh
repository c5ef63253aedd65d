# Lists the established connections on the service's ports. connections.ts decodes the answer. Every check sends this, hence the
# short names.

# PORTS: in hexadecimal. Without any, those on which the member listens; the kernel lists listeners first. The open files of
# all processes are searched only if a connection is not the member's. Quorate's own queries are descendants of sshd.
# Of two cgroup hierarchies, the unused one has the path /, which sorts first.
look_connections() {
	# shellcheck disable=SC2016
	ask connections 1 awk -v ports="$1" -v pid="$pid" -v ssh="${SSH_CLIENT-}" '
	function say(s){if(!said[s]++)print s}
	function field(p,f,re, s,r){f="/proc/" p "/" f;while((getline s<f)>0)if(sub(re,"",s)&&s>r "")r=s;close(f);return r}
	function group(p){return field(p,"cgroup","^(0:|.*=systemd):")}
	function scan(p, c){c="exec ls -l /dev/null /proc/" p "/fd";while((c|getline)>0)if(/fd:$/)p=a[split($0,a,"/")-1];else by[$NF]=p}
	function table(f){while((getline<f)>0){
		ok=1;split($2,l,":");split($3,r,":");k="socket:[" $10 "]"
		if($4=="0A"&&any&&k in by)ports=ports " " l[2]
		if($4!="01")continue
		if(l[2]=="0016")say("ssh " r[1])
		if(index(ports,l[2])){say("own " l[1]);if(!had[r[1]]++)say(++n>500?"more":"from " r[1])}
		else if(index(ports,r[2])){say("own " l[1]);if(!(k in by))to[k]=r[1]}
	}}
	BEGIN{
		any=ports=="";if(pid)scan(pid)
		table("/proc/net/tcp");table("/proc/net/tcp6");say("ssh " ssh)
		for(k in to){
			if(!all++){scan("[0-9]*");say("member " group(pid))}
			p=by[k]+0;if(!p||p==pid||had[p,to[k]]++)continue
			for(q=p;q>1&&field(q,"comm","^")!~/^sshd/;)q=field(q,"status","^PPid:.")+0
			if(q<2)say("to " to[k] " " group(p) " " field(p,"comm","^"))
		}
		exit !ok||ports==""
	}'
}
