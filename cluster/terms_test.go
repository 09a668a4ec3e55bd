package cluster_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
)

// A node that adopts maxTerm can never start another election.
const maxTerm = math.MaxUint64

func header(id string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id)}
}

// assertHealthy checks that the cluster has all its members and can elect and commit.
func (c *simCluster) assertHealthy(runs int) {
	c.t.Helper()
	time.Sleep(5 * time.Second)
	before := c.leader()
	if got := len(before.Members()); got != len(c.peers) {
		c.t.Errorf("the cluster has %d members, want %d", got, len(c.peers))
	}
	if term := before.Status().Term; term > 100 {
		c.t.Errorf("the cluster is in term %d", term)
	}
	if err := before.StepAside(deadline(c.t)); err != nil {
		c.t.Errorf("StepAside: %v", err)
	}
	after := c.leader()
	openSessionOn(c.testCluster, after.Status().ID)
	for i := range runs {
		c.call(after, enqueue(i, 10))
	}
	c.awaitConvergence(runs)
}

func TestTerms_RejectsImplausibleRPCs(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		from := c.followers()[0]
		now := c.leader().Status().Term
		wire := c.nodes[from].RawTransport()
		members := raft.EncodeConfiguration(c.nodes[from].Raft().GetConfiguration().Configuration())
		for _, p := range c.peers {
			if p.ID == from {
				continue
			}
			id, at := raft.ServerID(p.ID), raft.ServerAddress(p.ID)
			entries := func(term, of uint64) error {
				return wire.AppendEntries(id, at, &raft.AppendEntriesRequest{
					RPCHeader: header(from), Term: term, Entries: []*raft.Log{{Index: 1, Term: of, Type: raft.LogNoop}},
				}, new(raft.AppendEntriesResponse))
			}
			vote := func(term, last uint64) error {
				return wire.RequestVote(id, at, &raft.RequestVoteRequest{
					RPCHeader: header(from), Term: term, LastLogIndex: 1 << 40, LastLogTerm: last, LeadershipTransfer: true,
				}, new(raft.RequestVoteResponse))
			}
			snapshot := func(term, last uint64, members []byte) error {
				body := "snapshot"
				return wire.InstallSnapshot(id, at, &raft.InstallSnapshotRequest{
					RPCHeader: header(from), SnapshotVersion: 1, Term: term, LastLogIndex: 1 << 40, LastLogTerm: last, Size: int64(len(body)),
					Configuration: members,
				}, new(raft.InstallSnapshotResponse), strings.NewReader(body))
			}
			for what, err := range map[string]error{
				"heartbeat": wire.AppendEntries(id, at, &raft.AppendEntriesRequest{RPCHeader: header(from), Term: maxTerm}, new(raft.AppendEntriesResponse)),
				"entries":   entries(1<<40, 1), "entry from the future": entries(now, maxTerm),
				"vote": vote(maxTerm, 1), "vote for an entry from the future": vote(now+1, maxTerm),
				"pre-vote": wire.(raft.WithPreVote).RequestPreVote(id, at, &raft.RequestPreVoteRequest{RPCHeader: header(from), Term: maxTerm}, new(raft.RequestPreVoteResponse)),
				"copy":     snapshot(maxTerm, 1, members), "snapshot from the future": snapshot(now, maxTerm, members),
				"snapshot without members": snapshot(now, 1, nil),
			} {
				if err == nil || !strings.Contains(err.Error(), "raft message rejected") {
					t.Errorf("%s to %s: got %v, want a rejection", what, p.ID, err)
				}
			}
		}
		c.assertHealthy(3)
	}, "a", "b", "c")
}

func TestOpen_RejectsImplausibleStoredTerm(t *testing.T) {
	log := cluster.NewMemLog()
	cfg := cluster.Setup{ID: "one", Storage: storage(t, ""), OpenLog: func(string) (cluster.LogStore, error) { return log, nil }}
	noError(t, log.SetUint64([]byte("CurrentTerm"), 1<<60))
	if _, err := cluster.Open(t.Context(), cfg); !errors.Is(err, cluster.ErrDamaged) {
		t.Errorf("got %v, want %v", err, cluster.ErrDamaged)
	}
}
