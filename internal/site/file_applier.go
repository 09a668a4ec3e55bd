package site

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

const (
	fileKey   = "file"
	pausedKey = "paused" // see [reconcile.WorkerRequest.TrackPaused]
)

// A fileRecord is the replicated state of a site's schedule file.
type fileRecord struct {
	Name      string `json:"name,omitzero"` // of the applied file
	Version   string `json:"version,omitzero"`
	OwnFile   string `json:"own_file,omitzero"`   // NAME.yaml, if it was applied even in part
	RemovedAs string `json:"removed_as,omitzero"` // the site's name when its removal paused the schedules
}

// A fileApplier applies the hub's schedule file during one term of a site's leader. It is
// not safe for concurrent use.
type fileApplier struct {
	node       *node.Node
	reconciler *reconcile.Reconciler

	received File
	applied  *store.SetDefaults // the task defaults with which received was applied; nil until then
}

// apply handles the hub's response. It retries a rejected file on each call, since the
// cause may be local, such as a missing task.
func (a *fileApplier) apply(ctx context.Context, f File, defaults *store.SetDefaults) error {
	stored, err := loadRecord[fileRecord](a.node, fileKey)
	switch {
	case err != nil:
		return err
	case f.Error != "":
		return errors.New(f.Error)
	case f.Name == "" && stored.Name != "":
		return fmt.Errorf("the hub no longer has %s", stored.Name)
	case f.Name == "":
		return nil
	case f.Version != a.received.Version:
		a.received = f
		a.applied = nil
	}

	own := ownFiles(a.node.Site())
	lostOwnFile := slices.Contains(own, stored.OwnFile) && !slices.Contains(own, f.Name)
	if lostOwnFile && f.Version != stored.Version {
		return fmt.Errorf("the hub no longer has %s; restore it, or create the empty file %s to switch to %s", stored.OwnFile, a.node.Site()+useDefault, f.Name)
	}
	if f.Name == stored.Name && reflect.DeepEqual(a.applied, defaults) {
		return nil
	}

	if err := a.declare(ctx, f.Name, stored); err != nil {
		return err
	}
	a.applied = defaults
	return nil
}

// declare stores the schedules of the received file, and records it under the given name.
func (a *fileApplier) declare(ctx context.Context, name string, record fileRecord) error {
	req, err := a.reconciler.NewHubRequest(ctx, reconcile.WorkerFile{Name: name, Data: a.received.Data})
	if err != nil {
		return err
	}
	record.OwnFile = ""
	if !slices.Contains(defaultFiles, name) && name != a.node.Site()+useDefault {
		record.OwnFile = name
	}
	if err := saveRecord(ctx, a.node, fileKey, record); err != nil {
		return err
	}

	paused, err := loadRecord[map[string]bool](a.node, pausedKey)
	if err != nil {
		return err
	}
	paused = req.TrackPaused(paused)
	pending, err := req.Apply(ctx)
	if err != nil {
		return err
	}
	if err := saveRecord(ctx, a.node, pausedKey, paused); err != nil {
		return fmt.Errorf("record which of its schedules are paused: %w", err)
	}
	if pending != "" {
		return errors.New(pending)
	}
	return saveRecord(ctx, a.node, fileKey, fileRecord{Name: name, Version: a.received.Version, OwnFile: record.OwnFile})
}

// pauseOnce pauses the hub's schedules at a removed site, until it attaches again or an
// operator resumes them.
func (a *fileApplier) pauseOnce(ctx context.Context) error {
	record, err := loadRecord[fileRecord](a.node, fileKey)
	if err != nil || record.RemovedAs == a.node.Site() {
		return err
	}
	paused, err := loadRecord[map[string]bool](a.node, pausedKey)
	if err != nil {
		return err
	}
	if paused == nil {
		paused = make(map[string]bool)
	}

	a.applied = nil
	err = a.reconciler.PauseHubSchedules(ctx, paused)
	if err == nil {
		record.RemovedAs = a.node.Site()
		err = saveRecord(ctx, a.node, fileKey, record)
	}
	return errors.Join(err, saveRecord(ctx, a.node, pausedKey, paused))
}

// loadRecord returns one of the site's replicated records, or the zero value.
func loadRecord[T any](n *node.Node, key string) (value T, _ error) {
	data := n.Replica.Record(recordSpace, key).Data
	if err := json.Unmarshal(data, &value); err != nil && data != nil {
		return value, fmt.Errorf("decode the site's %s record: %w", key, err)
	}
	return value, nil
}

// saveRecord replaces one of the site's replicated records, unless it is unchanged.
func saveRecord(ctx context.Context, n *node.Node, key string, value any) error {
	return n.Replica.UpdateRecord(ctx, recordSpace, key, func([]byte) ([]byte, error) { return json.Marshal(value) })
}
