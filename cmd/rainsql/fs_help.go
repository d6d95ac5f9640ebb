package main

const locateText = `Lists the blocks of a file, a row for each copy: first the owners' in ring
order, then others. position is the block's place on the ring, node_position
the node's next place after it. state is

  here      the node has it
  missing   it belongs there, and is not there (yet)
  unknown   it belongs there, and the node does not answer
  stand-in  it is there, and belongs elsewhere`

const storeText = `Lists what each node holds: its positions on the ring, and the share of blocks
that it owns first; blocks and the bytes they take on disk, those no longer
used (dead) and those about to be removed (trash); bytes in memory; free bytes
on the disk; blocks that should be there and are not (missing); copies found
damaged since the node was started (bad). For a node that does not answer,
only what others know is listed.

With NODE it lists the blocks that this node holds, in the order of the ring.`

const checkText = `Reads all stored data and lists what is damaged. In the embedded store it
changes nothing.

In a cluster each node reads all its copies. Listed are damaged copies, and
blocks with too few intact ones. A damaged copy is no longer used, and the
nodes replace it by themselves. --repair restores missing copies at once; the
exit status is 0 if nothing is wrong afterwards.`

const multiappendText = `Each node appends the file LOCAL of its own disk to NAME. The appends run at
the same time, each is atomic, and their order is not fixed. A relative path
is taken from where the node's server was started. It needs the role admin: it
can read every file the server can. Without certificates it must be one that
everyone on the node's machine may read, unless the server was started with
--allow-private-files. It lists what each appended. If one fails, the others
still count, and the exit status is 1.

The embedded store has one node, local.`

const putText = `Copy a local file, or standard input for -, into the store. Where NAME ends
with /, the file keeps its own name below it. The files below a folder are
copied, each to its path below NAME/; small ones appear in groups.`

const getText = `Copy a file of the store to a local one, or to standard output for -. Of a
folder the files below it are copied, each to its path below LOCAL. If the
folder LOCAL exists, a file or folder gets its own name in it; the files of
NAME/, with a / at the end, go straight into it, as those of put do.`

const mvText = `Rename a file, or all files of a folder. Where TO ends with /, a file keeps its
own name below it. If the folder TO exists, a folder goes into it under its own
name; the files of FROM/, with a / at the end, go straight into it. No file is
replaced.`

const rmText = `Remove files. A pattern removes all files that it matches, -r also folders with
the files below them. Files that are not there are told at the end, as rm does.`

const duText = `Show what the store takes on disk. With PATTERN: the files and bytes of each
file and folder that it matches, such as fs du '*' or fs du 'logs/*'.`

const backupText = `Copies all files of the file store, as they are at one moment, into the
folder DIR. The next backup to the same folder copies only what is new. What
was copied is read back from the disk. Until all is there, the folder keeps
the last backup. Files that cannot be read are listed, and the exit status is
1: the others are saved. The settings, tokens and continuous jobs of a cluster
are saved, too; tokens need the role admin.

The folder is a file store that can only be read: 'rainsql --data DIR' queries
it, and 'rainsql fs check --data DIR' reads all of it for damage.`

const restoreText = `Copies the files of a backup into the file store, all of them or those that
match PATTERN. Files that are there with the same content are left as they are,
so after an error the same command goes on. If others are there with different
content, nothing is copied without -f. Files of which the store has lost blocks
are restored; with -f all is read, and damaged ones are restored, too.

With --cluster the settings, tokens and continuous jobs of the backup come back
after its files. Jobs go on from where they were then. A cluster gets no other
files below system/, such as shipped logs, unless PATTERN begins with system/.`
