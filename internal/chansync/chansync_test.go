package chansync_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

func TestMutex_LockCanBeCanceled(t *testing.T) {
	m := chansync.NewMutex()
	if err := m.Lock(t.Context()); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := m.Lock(ctx); !errors.Is(err, context.Canceled) {
		t.Fatalf("Lock of a held mutex = %v, want context.Canceled", err)
	}

	m.Unlock()
	if err := m.Lock(t.Context()); err != nil {
		t.Errorf("Lock after Unlock = %v, want nil", err)
	}
}

func TestBroadcast_WakesOnlyEarlierWaiters(t *testing.T) {
	var b chansync.Broadcast
	first, second := b.Next(), b.Next()
	b.Send()

	if !chansync.IsClosed(first) || !chansync.IsClosed(second) {
		t.Error("Send did not wake every waiter")
	}
	if chansync.IsClosed(b.Next()) {
		t.Error("Send woke a waiter that arrived after it")
	}
}

func TestLocker_ExcludesInVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l chansync.Locker
		var wg sync.WaitGroup
		start := time.Now()
		for range 10 {
			wg.Go(func() {
				l.Lock()
				defer l.Unlock()
				time.Sleep(time.Second)
			})
		}
		wg.Wait()
		if got := time.Since(start); got != 10*time.Second {
			t.Errorf("ten holders of one second took %v", got)
		}
	})
}
