# Lists the established connections on the service's ports. connections.ts decodes the answer. Every check sends this, hence the
# short names.

# PORTS [FILE]: ports in hexadecimal. Without any, those on which the member listens; the kernel lists listeners first. FILE gets a
# checksum, which is short because the file may hold a password. A shared file may hang, so the connections are written first.
# Listing descriptors is the main cost, and only an outgoing connection needs it. Most of those are the member's, so its descriptors
# come first, unless it has thousands. Beside thousands of outgoing connections, the first 999 descriptors stand for a large process.
# Quorate's own queries are descendants of sshd.
# Of two cgroup hierarchies, the unused one has the path /, which sorts first.
# The lines of the answer:
#   own ADDRESS                   a local address of a connection on these ports
#   from ADDRESS                  a host that is connected to one of the ports; `more` stands for all after the first 500
#   to ADDRESS PID CGROUP NAME    a local process that is connected to one of the ports at ADDRESS
#   at ADDRESS PID CGROUP NAME    without a member: a process that listens on one of the ports; ADDRESS ends in :PORT
#   ssh ADDRESS                   a host with an SSH connection to this one
#   member CGROUP                 the control group of the member
#   listed, sum NUMBER            the end of the connections, and the checksum of FILE
# In the awk program, `say` prints a line once, `field` reads a value from a file in /proc/PID, and `scan` fills `by`, which maps
# sockets to process ids. `others` scans all processes but the member. `table` reads /proc/net/tcp, in which the state 0A is
# "listening", 01 is "established", and the port 0016 is 22.
# Reads: pid (from the caller).
look_connections() {
	# shellcheck disable=SC2016
	ask connections 3 awk -v ports="$1" -v file="${2-}" -v pid="$pid" -v ssh="${SSH_CLIENT-}" '
	function say(s){if(!said[s]++)print s}
	function field(p,f,re, s,r){f="/proc/" p "/" f;while((getline s<f)>0)if(sub(re,"",s)&&s>r "")r=s;close(f);return r}
	function group(p){return field(p,"cgroup","^(0:|.*=systemd):")}
	function scan(c, p){while((c|getline)>0)if(/fd:$/)p=a[split($0,a,"/")-1];else by[$NF]=p}
	function others(){
		scan("s=;for d in /proc/" "[0-9]*/fd;do [ $d = " fd " ]&&continue;if [ " out " -gt 5000 ]&&[ -h $d/2000 ];" \
			"then echo $d:;(cd $d&&ls -l $(seq 999));else s=\"$s $d\";fi;done;" ls "$s")
		say("member " group(pid))
	}
	function table(f){while((getline<f)>0){
		ok=1;split($2,l,":");split($3,r,":");k="socket:[" $10 "]"
		if($4=="0A"&&any&&k in by)ports=ports " " l[2]
		if($4=="0A"&&!pid&&index(ports,l[2]))at[k]=$2
		if($4!="01")continue
		if(l[2]=="0016")say("ssh " r[1])
		if(index(ports,l[2])){say("own " l[1]);held++;if(!had[r[1]]++)say(++n>500?"more":"from " r[1])}
		else if(index(ports,r[2])){say("own " l[1]);to[k]=r[1];out++}
	}}
	BEGIN{
		any=ports=="";ls="exec ls -l /dev/null ";fd="/proc/" pid "/fd";if(pid&&any)scan(ls fd)
		table("/proc/net/tcp");table("/proc/net/tcp6");say("ssh " ssh)
		if(pid&&!any&&out&&held<5000)scan(ls fd)
		for(k in to){
			if(!(k in by)&&!all++)others()
			p=by[k]+0;if(!p||p==pid||had[p,to[k]]++)continue
			for(q=p;q>1&&field(q,"comm","^")!~/^sshd/;)q=field(q,"status","^PPid:.")+0
			if(q<2)say("to " to[k] " " p " " group(p) " " field(p,"comm","^"))
		}
		for(k in at){if(!all++)others();if(p=by[k]+0)say("at " at[k] " " p " " group(p) " " field(p,"comm","^"))}
		if(!ok||ports=="")exit 1
		if(file){
			say("listed");fflush()
			for(i=1;i<128;i++)code[sprintf("%c",i)]=i
			while((getline<file)>0)for(i=length($0)+1;i;i--)sum=(sum*131+code[substr($0,i,1)])%65521
			say("sum " sum)
		}
	}'
}
