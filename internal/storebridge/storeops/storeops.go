// Package storeops holds the bridge's table for package store with its real types, so that the
// compiler checks each call.
package storeops

import (
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/store"
)

// Table holds the operations. It must not be modified.
var Table = storebridge.Lookup[storebridge.StoreOperations[
	store.State, store.Image, store.Run, store.Spec, store.TaskDefaults, store.Schedule, store.ScheduleQuery, store.ScheduleRef,
]]()
