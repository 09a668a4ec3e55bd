package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
)

func commandEntries(n, size int) (logs []*raft.Log) {
	data := make([]byte, size)
	for i := range n {
		logs = append(logs, &raft.Log{Index: uint64(i + 1), Term: 1, Data: data, Extensions: checksum(data)})
	}
	return logs
}

func TestExtendAppend_IsLimitedByBytesCountAndCommitIndex(t *testing.T) {
	for name, tt := range map[string]struct {
		size, sent int
		commit     uint64
		want       int
	}{
		"small entries":       {100, maxAppendEntries, 3000, catchUpEntries},
		"medium entries":      {16<<10 - 64, maxAppendEntries, 3000, 64},
		"large entries":       {1 << 20, maxAppendEntries, 3000, maxAppendEntries},
		"uncommitted entries": {100, maxAppendEntries, 40, 40},
		"follower is current": {100, 3, 3000, 3},
	} {
		t.Run(name, func(t *testing.T) {
			log, all := newMemoryLogStore(), commandEntries(3000, tt.size)
			if err := log.StoreLogs(all); err != nil {
				t.Fatal(err)
			}
			req := &raft.AppendEntriesRequest{Entries: all[:tt.sent:tt.sent], LeaderCommitIndex: tt.commit}
			extendAppend(log, req)
			if n := len(req.Entries); n != tt.want || req.Entries[n-1].Index != uint64(n) {
				t.Errorf("got %d entries up to index %d, want %d", n, req.Entries[n-1].Index, tt.want)
			}
		})
	}
}

func TestApplyBacklogLimiter_CountsTheEntriesOfTheRequest(t *testing.T) {
	log, all := newMemoryLogStore(), commandEntries(2*catchUpEntries, 100)
	if err := log.StoreLogs(all[:catchUpEntries]); err != nil {
		t.Fatal(err)
	}
	got := new(applyBacklogLimiter).limit(logWithRequest{log, all[catchUpEntries:]}, 0, uint64(len(all)))
	if got <= catchUpEntries || got > applyWindowBatches*maxAppendEntries {
		t.Errorf("commit index = %d, want one in the request that fits in %d batches", got, applyWindowBatches)
	}
}
