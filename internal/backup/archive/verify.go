package archive

import (
	"context"
	"fmt"
	"os"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// Verifiable returns the node's segments that [Archive.Verify] can check: those
// followed by another segment without a gap. Files larger than maxBytes are left out.
func (a *Archive) Verifiable(node string, maxBytes int64) (list []Segment) {
	for _, segment := range a.Segments {
		info, err := os.Stat(segment.Path)
		if segment.Node == node && err == nil && info.Size() <= maxBytes && a.next(&segment) != nil {
			list = append(list, segment)
		}
	}
	return list
}

// next returns the archive file whose log continues segment's without a gap, or nil.
func (a *Archive) next(segment *Segment) *Segment {
	for i := range a.Segments {
		if n := &a.Segments[i]; n.Node == segment.Node && n.prev == segment.Index && n.Index > segment.Index && n.Index <= segment.Last {
			return n
		}
	}
	return nil
}

// Verify checks that replaying a [Segment] produces the snapshot stored in the next
// segment. Errors: [store.ErrCorrupt] if the states differ or either segment is
// unreadable; [store.ErrNotFound] if there is no next segment; the context's error.
func (a *Archive) Verify(ctx context.Context, segment *Segment) error {
	next := a.next(segment)
	if next == nil {
		return fmt.Errorf("cannot verify archive segment %s without the segment that follows it: %w", segment.Path, store.ErrNotFound)
	}
	state, err := next.loadSnapshot(ctx, nil)
	if err != nil {
		return err
	}
	want := state.Digest() // hold only one state in memory at a time

	if state, err = segment.loadSnapshot(ctx, nil); err != nil {
		return err
	}
	for e, err := range segment.entries(segment.Index) {
		if err == nil && e.Index > next.Index {
			break
		}
		if err == nil {
			err = state.Replay(e)
		}
		if err == nil {
			err = checkContext(ctx)
		}
		if err != nil {
			return err
		}
		if f := state.TakeFlush(); f != nil { // discard the history
			state.Flushed(f)
		}
	}
	if state.Meta().Index != next.Index || state.Digest() != want {
		return fmt.Errorf("%s: %w", segment.Path, &store.CorruptError{Reason: "replayed state differs from the snapshot at the start of " + next.Path})
	}
	return nil
}

// Check verifies the checksums of an archive file's snapshot and log entries.
func (s *Segment) Check(ctx context.Context) error {
	if _, err := s.loadSnapshot(ctx, &store.Eviction{Source: noopRunReader{}}); err != nil {
		return err
	}
	for _, err := range s.entries(s.Index) {
		if err != nil {
			return err
		}
	}
	return nil
}

// noopRunReader is a [store.RunSource] that finds no runs, for when payloads are not needed.
type noopRunReader struct{}

func (noopRunReader) StoredRuns(ids []store.RunID) ([]*store.Run, error) {
	return make([]*store.Run, len(ids)), nil
}

func (s *Segment) loadSnapshot(ctx context.Context, eviction *store.Eviction) (*store.State, error) {
	r, file, err := s.open()
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // read-only
	r.Rest = throttleFunc(ctx)
	state, err := frames.ReadEvicting(r, eviction)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Path, err)
	}
	state.Rest(throttleFunc(ctx))
	return state, nil
}
