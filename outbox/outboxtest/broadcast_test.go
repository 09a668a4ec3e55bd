//go:build unix

package outboxtest

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/outbox"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestRelay_DeliversEncodedBroadcast(t *testing.T) {
	echo := scheduler.NewTask[string, string]("echo")
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p, all := newSQLiteFixture(t), scheduler.Broadcast(echo, scheduler.FailIfLost)
		p.Box = outbox.New(outbox.SQLite, outbox.Codec(reverseCodec{}))
		ids := p.enqueue(t, all.With("secret"))
		p.relay(t, s.Scheduler)
		s.Advance(time.Second)
		if got, err := all.Future(s, ids[0]).Wait(t.Context()); err != nil || len(got) != 1 || got[0].Value != "secret" {
			t.Errorf("got %+v, %v, want one shard with the input", got, err)
		}
	}, scheduler.WithCodec(reverseCodec{}), scheduler.WithHandler(echo, func(_ context.Context, in string) (string, error) { return in, nil }))
}
