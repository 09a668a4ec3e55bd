package cluster

import (
	"errors"
	"math"
	"testing"

	"github.com/hashicorp/raft"
)

func TestCheckCommand_RejectsWithoutReportingCorruption(t *testing.T) {
	snapshot := func(term uint64) *raft.InstallSnapshotRequest {
		members := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}
		return &raft.InstallSnapshotRequest{Term: term, LastLogTerm: 3, SnapshotVersion: 1, Configuration: raft.EncodeConfiguration(members)}
	}
	if err := new(failStopLogStore).checkRPC(snapshot(3)); err != nil {
		t.Errorf("current snapshot: %v", err)
	}

	for name, rpc := range map[string]any{
		"snapshot from a former leader": snapshot(2),
		"append from a former leader":   &raft.AppendEntriesRequest{Term: 2, PrevLogTerm: 3},
		"implausible term":              &raft.RequestVoteRequest{Term: math.MaxUint64},
	} {
		if err := new(failStopLogStore).checkRPC(rpc); !errors.Is(err, errRPCRejected) || errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %v, want an error other than ErrDamaged", name, err)
		}
	}
}
