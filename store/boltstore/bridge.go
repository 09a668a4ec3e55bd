package boltstore

import (
	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

var _ = storebridge.Register(new(storebridge.BoltBinder[dirlock.Lock](bindOperations)))

func bindOperations(backend any) *storebridge.BoltOperations[dirlock.Lock] {
	s, ok := backend.(*Store)
	if !ok {
		return nil
	}
	return &storebridge.BoltOperations[dirlock.Lock]{
		DirLock:            s.lock,
		EnableScheduleScan: func() { s.scansSchedules = true },
		RepairSchedules:    s.repairSchedulesAfter,
	}
}
