package boltstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/tinylib/msgp/msgp"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// This file decodes the layout of release 0.1.0.

// postLegacyBuckets are the buckets that the legacy layout lacks. Both layouts
// have the same version numbers, so nothing else distinguishes them.
var postLegacyBuckets = []string{talliesBucket, recordsBucket, arrivalsBucket, pacesBucket}

func isLegacy(tx *bbolt.Tx) bool {
	for _, name := range topBuckets() {
		if missing := tx.Bucket([]byte(name)) == nil; missing != slices.Contains(postLegacyBuckets, name) {
			return false
		}
	}
	return true
}

func (h *databaseHeader) readLegacy(tx *bbolt.Tx) error {
	body, err := lookup(tx.Bucket([]byte(metaBucket)), metaBucket, stateKey)
	if err != nil {
		return err
	}
	if h.meta, err = decodeLegacyMeta(body); err != nil {
		return corruptRow(metaBucket, stateKey, err)
	}
	return h.readChecksums(tx)
}

// decodeLegacyMeta decodes the first release's Meta row. Two of its MessagePack field
// names have since been reused for other fields, so their values go into Meta.Legacy.
func decodeLegacyMeta(body []byte) (store.Meta, error) {
	m := store.Meta{Legacy: new(store.Legacy)}
	if _, err := m.Legacy.UnmarshalMsg(body); err != nil {
		return m, err
	}

	n, body, err := msgp.ReadMapHeaderBytes(body)
	if err != nil {
		return m, err
	}
	var fields []byte
	for range n {
		key, rest, err := msgp.ReadStringBytes(body)
		if err == nil {
			rest, err = msgp.Skip(rest)
		}
		if err != nil {
			return m, err
		}
		if key == "r" || key == "b" {
			n--
		} else {
			fields = append(fields, body[:len(body)-len(rest)]...)
		}
		body = rest
	}
	_, err = m.UnmarshalMsg(append(msgp.AppendMapHeader(nil, n), fields...))

	// A level-1 build would ignore Meta.Legacy and misapply the log.
	m.Format, m.Level = store.Level2, store.Level1
	return m, err
}

// legacyRuns returns the runs in row if it is an intact block of the first release, and
// otherwise nil. They alias row. Only blocks of later releases begin with a valid filter.
func legacyRuns(key, row []byte) []encodedRun {
	if m := encodedFilter(row); m != nil && binary.LittleEndian.Uint32(m) == filterChecksum(key, m) {
		return nil
	}
	body, err := verifyRow("", key, row)
	if err != nil {
		return nil
	}
	runs, err := unpackLegacyBlock(body)
	if err != nil || len(runs) == 0 || !bytes.Equal(runs[0].id, key) {
		return nil
	}
	return runs
}

// convertLegacyRuns returns the current encoding of runs from [legacyRuns].
func convertLegacyRuns(path string, runs []encodedRun) ([]encodedRun, error) {
	var reader runReader
	encoder := runBlockUpdater{specs: make(map[*store.Spec][]byte)}
	for i := range runs {
		r, err := reader.read(path, &runs[i])
		if err != nil {
			return nil, err
		}
		r.Spec = new(store.Legacy).ConvertSpec(r.Spec)
		if err := encoder.encode(r); err != nil {
			return nil, err
		}
	}
	return encoder.merged, nil
}

// currentBlock returns row, or its conversion if it is a block of the first release.
func currentBlock(path string, key, row []byte) ([]byte, error) {
	runs := legacyRuns(key, row)
	if runs == nil {
		return row, nil
	}
	runs, err := convertLegacyRuns(path, runs)
	if err != nil {
		return nil, err
	}
	row = append(make([]byte, rowHeader), new(blockWriter).pack(runs, nil)...)
	writeRowHeader(key, row)
	return row, nil
}

// findLegacyRun is [findInBlock] for the result of [legacyRuns]. It converts only one run.
func findLegacyRun(path string, runs []encodedRun, id []byte) (*encodedRun, error) {
	at, found := searchRun(runs, id)
	if !found {
		return nil, nil
	}
	runs, err := convertLegacyRuns(path, runs[at:at+1])
	if err != nil {
		return nil, err
	}
	return &runs[0], nil
}

// unpackLegacyBlock splits a block of runs stored in the first release's format. The
// returned runs share memory with body.
func unpackLegacyBlock(body []byte) ([]encodedRun, error) {
	r := fieldReader{rest: body}
	var specs [][]byte
	for n := r.uvarint(); n > 0; n-- {
		rest, err := msgp.Skip(r.rest)
		if err != nil {
			return nil, errMalformedBlock
		}
		specs = append(specs, r.take(uint64(len(r.rest)-len(rest))))
	}

	var runs []encodedRun
	for n := r.uvarint(); n > 0; n-- {
		spec, run := r.uvarint(), r.bytes()
		id := encodedRunID(run)
		if id == nil || spec >= uint64(len(specs)) {
			return nil, errMalformedBlock
		}
		runs = append(runs, encodedRun{id: id, spec: specs[spec], body: run})
	}
	if r.malformed || len(r.rest) > 0 {
		return nil, errMalformedBlock
	}
	return runs, nil
}

// unknownTask is the task name in the events of runs that are deleted or unreadable. The
// journal cannot encode an empty name.
const unknownTask = "(unknown)"

// An eventConverter converts events of the first release within one transaction.
type eventConverter struct {
	runs  runFinder
	tasks map[store.RunID]string
}

func newEventConverter(tx *bbolt.Tx, files *sealedDir) *eventConverter {
	return &eventConverter{runFinder{tx: tx, files: files, live: tx.Bucket([]byte(runsBucket)).Cursor()}, make(map[store.RunID]string)}
}

func (c *eventConverter) convert(e store.PackedEvents) ([]byte, error) {
	data, err := convertLegacyEvents(e.Data, c.taskOf)
	if errors.Is(err, store.ErrJournal) {
		err = corruptRow(journalBucket, numberKey(e.Index), err)
	}
	return data, err
}

func (c *eventConverter) taskOf(id store.RunID) (string, error) {
	if task, ok := c.tasks[id]; ok {
		return task, nil
	}
	switch r, err := c.runs.find(&id); {
	case r != nil:
		c.tasks[id] = r.Spec.Task
	case err == nil || errors.Is(err, ErrCorrupt):
		c.tasks[id] = unknownTask
	default:
		return "", err
	}
	return c.tasks[id], nil
}

// convertListed converts the events in chunk that are still in the first release's layout.
func convertListed(tx *bbolt.Tx, files *sealedDir, chunk []eventScanResult) error {
	pending, err := readConversion(tx)
	if err != nil || pending.lastEvent == 0 {
		return err
	}
	converter := newEventConverter(tx, files)
	for i := range chunk {
		if e := &chunk[i]; e.err == nil && e.Index <= pending.lastEvent {
			e.Data, e.err = converter.convert(e.PackedEvents)
		}
	}
	return nil
}

// convertLegacyEvents adds the task name to each run event encoded by the first release.
func convertLegacyEvents(body []byte, taskOf func(store.RunID) (string, error)) ([]byte, error) {
	r := fieldReader{rest: body}
	r.take(1)   // version
	r.uvarint() // wall time

	var out []byte
	var previous string
	for len(r.rest) > 0 {
		kind := store.EventKind(r.rest[0])
		r.take(2) // kind, outcome
		switch kind {
		case store.EventScheduleSet, store.EventScheduleGone, store.EventQueueSet, store.EventCalendarSet:
			r.bytes() // name
		case store.EventSessionOpened, store.EventSessionEnded, store.EventPruned, store.EventClusterSet:
			r.uvarint() // session
		case store.EventTick:
			r.bytes()   // schedule
			r.take(1)   // outcome
			r.uvarint() // nominal time
		case store.EventEnqueued, store.EventLeased, store.EventRescheduled, store.EventFinished, store.EventCheckpointed:
			task, err := taskOf(skipLegacyRunEvent(&r))
			if err != nil {
				return nil, err
			}
			out, body = append(out, body[:len(body)-len(r.rest)]...), r.rest
			if task == previous {
				out = append(out, 0)
			} else {
				out = append(binary.AppendUvarint(out, uint64(len(task))), task...)
			}
			previous = task
		default:
			return nil, store.ErrJournal
		}
	}
	if r.malformed {
		return nil, store.ErrJournal
	}
	return append(out, body...), nil
}

func skipLegacyRunEvent(r *fieldReader) (id store.RunID) {
	r.take(1) // state
	copy(id[:], r.take(uint64(len(id))))
	r.uvarint() // attempt
	r.uvarint() // fence
	r.uvarint() // session
	r.bytes()   // schedule
	return id
}
