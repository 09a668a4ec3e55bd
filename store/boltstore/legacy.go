package boltstore

import (
	"encoding/binary"
	"slices"

	"github.com/tinylib/msgp/msgp"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// This file decodes the layout of commit a39920b.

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
