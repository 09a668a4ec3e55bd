package cluster

import "github.com/hashicorp/raft"

// Limits of a request to a follower that is catching up. A follower of an earlier release
// queues all committed entries of a request, so they must fit in Raft's queue.
const (
	catchUpBytes   = 1 << 20
	catchUpEntries = 1024
)

// extendAppend adds entries to a full request, so that a lagging follower gets about
// catchUpBytes per round trip. Raft limits requests only by count, and a higher count
// could load gigabytes. It takes the follower's next index from the extended request.
//
// Only committed entries are added, since a new leader may replace the others meanwhile.
func extendAppend(log raft.LogStore, req *raft.AppendEntriesRequest) {
	if len(req.Entries) < maxAppendEntries {
		return
	}

	var size int64
	for _, l := range req.Entries {
		size += entryBytes(l)
	}
	for index := req.Entries[len(req.Entries)-1].Index + 1; index <= req.LeaderCommitIndex && size < catchUpBytes && len(req.Entries) < catchUpEntries; index++ {
		l := new(raft.Log)
		if err := readVerified(log, index, l); err != nil {
			return // Raft reports it when it reads the entry
		}
		req.Entries, size = append(req.Entries, l), size+entryBytes(l)
	}
}
