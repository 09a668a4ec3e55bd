package message

// Messages about quorum loss, restores and off-site backups.
const (
	PeerLostData         = "node %q has lost its data"
	QuorumUnrecoverable  = "too few nodes have their data to elect a leader: stop this node and run `escapement recover` on its data directory"
	QuorumRemedy         = "start the missing nodes (after a scale-down, restore the replica count), or if those nodes are permanently lost, stop this node and run `escapement recover` on its data directory"
	VerifyBackups        = "run `escapement verify` on the backup directory"
	RestoringBackup      = "restoring the latest backup"
	AwaitingQuietBackups = "waiting for another instance to stop writing to the backup location"
	BackupsIgnored       = "this cluster started empty, but %s has backups of cluster %s up to %v: if a disk was lost, stop the nodes and run `escapement restore` with --history"
	BackupHeld           = "backup history %s in %s contains changes that the cluster lost through a restore or an outdated data directory. To recover them, run `escapement restore` with --history. To let these backups expire, run `escapement backups release`"
	BackupShared         = "another instance also wrote backups to %s (backup history ID %s): stop that instance or give it a different directory, and check `escapement backups list`. Once you no longer need that history, run `escapement backups delete`"
	BackupFilesLost      = "files that backups in %s need were removed, so earlier times may not be restorable, and the node writes the latest state again; check cleanup jobs and lifecycle rules: %s"
	BackupKeyMissing     = "earlier backups in %s are encrypted with key %s, which this node lacks: if that key is not lost, add it after the current one"
	OffsiteFailed        = "the off-site backup failed: %s"
	OffsiteNeedsSnapshot = "recent changes cannot be restored from the off-site backup until a snapshot is uploaded"
	OffsiteHeld          = "backup history %s in %s contains changes that the cluster lost through a restore or an outdated data directory. To recover them, run `escapement restore` with --history. To let these backups expire instead, run `escapement backups release` or delete %s from the bucket"
	OffsiteShared        = "another instance also wrote backups to %s (backup history ID %s): stop that instance or give it a different path in the bucket, and check `escapement backups list`. Once you no longer need that history, run `escapement backups delete`"
)
