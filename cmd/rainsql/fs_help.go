package main

const locateText = `List the blocks of a file, one row per replica. The block's owners come first,
in ring order, followed by any other nodes. position is the block's position
on the hash ring, and node_position is the node's next position after it.
state is one of:

  here      the node has the replica
  missing   the node should have a replica but does not have one yet
  unknown   the node should have a replica but is not responding
  stand-in  the node has a replica that belongs on another node`

const storeText = `Show storage usage by node: the node's positions on the hash ring, the share
of blocks for which it is the first owner, its block count and disk usage,
unused data (dead), data awaiting deletion (trash), bytes in memory, free disk
space, blocks that it should have but does not (missing), and damaged replicas
found since it started (bad). If a node is not responding, only the
information available from other nodes is shown.

With NODE, list the blocks on that node in ring order.`

const checkText = `Read all stored data and report any damage. The embedded store is never
modified.

On a cluster, each node reads all of its replicas. The report lists damaged
replicas and under-replicated blocks. Damaged replicas are taken out of use
and replaced automatically. With --repair, missing replicas are restored
immediately, and the exit status is 0 if no problems remain.`

const multiappendText = `Make each NODE append the file LOCAL from its own disk to NAME. The appends
run concurrently and in no particular order, and each one is atomic. Relative
paths are resolved against the server's working directory. The output shows
what each node appended. If one append fails, the others still take effect and
the exit status is 1.

This command requires the admin role, because it can read any file that the
server can read. On a cluster without certificates, the file must be
world-readable unless the server was started with --allow-private-files.

The embedded store has a single node, named local.`

const putText = `Copy a local file or directory into the store. If LOCAL is -, read standard
input. If NAME ends with /, the file is stored in that directory under its own
name. A directory is copied recursively into NAME/, and its small files are
committed in batches.`

const getText = `Copy a file or directory from the store to the local disk. If LOCAL is -,
write to standard output. Directories are copied recursively. If LOCAL is an
existing directory, NAME is copied into it under its own name. If NAME ends
with /, its contents are copied directly into LOCAL, as with put.`

const mvText = `Rename a file or directory. If TO ends with /, a file is moved into that
directory under its own name. If TO is an existing directory, a directory is
moved into it under its own name. If FROM ends with /, its contents are moved
directly into TO. Existing files are never overwritten.`

const rmText = `Remove files. A glob pattern removes every matching file. With -r, also remove
directories and their contents. Files that do not exist are reported at the
end.`

const duText = `Show the disk usage of the store. With PATTERN, show the file count and size
of each matching file and directory, as in fs du '*' or fs du 'logs/*'.`

const backupText = `Copy a consistent snapshot of the file store to the directory DIR. Later
backups to the same directory copy only new data. Copied data is read back and
verified, and the previous backup stays intact until the new one is complete.
If some files cannot be read, they are listed, the other files are saved, and
the exit status is 1. A cluster backup also includes settings, tokens and
continuous jobs. Saving tokens requires the admin role.

The backup is a read-only file store. Use 'rainsql --data DIR' to query it and
'rainsql fs check --data DIR' to check it for damage.`

const restoreText = `Restore all files from a backup, or only the files that match PATTERN. Files
that already exist with the same content are skipped, so you can rerun the
command to resume after an error. If any file exists with different content,
nothing is copied unless you pass -f. Files with lost blocks are always
restored. With -f, existing files are read in full, and damaged files are
restored too.

With --cluster, settings, tokens and continuous jobs are restored after the
files, and jobs resume from their position at the time of the backup. Other
files under system/, such as shipped logs, are restored to a cluster only if
PATTERN starts with system/.`
