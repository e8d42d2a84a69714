octoctl(1)

# NAME

octoctl - makes, shows and stops the nodes of a cluster

# SYNOPSIS

*octoctl keygen* _FILE_

*octoctl init* *--config* _FILE_ [_FLAG_]...

*octoctl status* [*--json*] _DIR_...

*octoctl stop* _DIR_...

*octoctl transfer* _DIR_ [_NODE_]

*octoctl members* _DIR_ [*add* _ADDRESS_ _KEY_ [_CLIENTS_]|*promote* _N_|*demote* _N_|*remove* _N_]

*octoctl campaign* _DIR_

*octoctl snapshot* _DIR_...

*octoctl backup* _DIR_ *-o* _FILE_

*octoctl restore* *--config* _FILE_ _BACKUP_ [_FLAG_]...

*octoctl recover* _PLACE_... *-o* _FILE_

*octoctl wal* *dump*|*verify*|*explain* _DIR_ [_FLAG_]...

# DESCRIPTION

*keygen* draws a new key. _FILE_ is the private one, which only its node ever has;
_FILE.pub_ goes to every node. Neither replaces a file that is there.

*init* makes the directory of a new node, as the settings of *octod*(1) say. Once a
node: one whose directory was lost has forgotten its votes, and must not come back
under the same id.

*status* shows a line for each of the nodes that run on these directories: role,
term, leader, the last entry of its log, how far it is committed and applied,
connections of clients, and how many of the other nodes it is connected to. Below
it stands why a node halted last, if it did, and what to do.

*stop* stops the nodes in order and waits until they have ended, 30 seconds at most.

*transfer* has the node that runs on this directory hand over, if it leads: to node
_NODE_, or to the one that can take over best. Clients wait for a moment, and
nothing is lost. It is done when the other node leads. If none has taken over within
an election time-out, the node leads on and the exit status is 1. Where another node
leads already, there is nothing to do.

*members* shows who belongs to the cluster, or changes it while it serves; the leader
has to be asked. *add* makes a learner, which gets all data and does not vote, and says
its number. It listens for nodes at _ADDRESS_ and for clients at _CLIENTS_; _KEY_ is the
file of its public key. On its machine *init --joins* makes its directory.
*promote* has it vote when it has caught up, *demote* makes a voter a learner, and
*remove* ends a membership for good: its number is not given again. Each returns
when the change is done, and leaves the cluster able to serve at any moment between.

*campaign* has the node that runs on this directory stand for election at once, where no
leader has been heard for an election time-out. It wins if a majority would have it.

*snapshot* has running nodes take a snapshot and waits until it is durable.

*backup* copies the state of a node, whichever, into one file: all that
clients had been told was done when the command began. The file is verified
before it gets its name, and may replace an older one. It holds every key and
value. Of a node that does not run all that its log holds is in it, also what was
on its way; _FILE.node_ is a copy of the node meanwhile.

*restore* makes the directory of a new node of a backup, as *init* does of nothing:
once on each machine, from the same file. The nodes are a new cluster. It has the
keys and values of the backup, and the times when they expire; nodes of the old
cluster, of *init* and of other backups are refused. To restore the same backup a
second time, give the settings another _cluster-id_, or a node that was forgotten
from the first time is one of them.

*recover* is for a cluster whose majority is lost for good. Of the nodes that are
left, in directories where none runs or in backups from other machines, it takes the
one that lacks the least, tells what each has, and makes a backup of it for *restore*.
Writes that lost nodes alone had acknowledged are lost; writes that were on their way
may be done. Directories of a majority are refused: started, they have lost nothing.

*wal* is *octo-wal*(1).

# FLAGS

*-o*, *--output* _FILE_
	*backup*, *recover*: where it goes.

*--json*
	*status*: one JSON object a node, each on a line: all that it says of itself.

*-h*, *--help*
	Show what the command does, and its flags. Those of *init* and *restore*
	are those of *octod*(1).

*--version*
	Show the version.

# EXIT STATUS

*0*
	Done.

*1*
	It could not be done, or a node does not run.

*2*
	Bad usage, or settings that are not usable.

# SEE ALSO

*octod*(1), *octo-wal*(1). @manual@/docs/running.md tells when to use what.
