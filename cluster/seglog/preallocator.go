package seglog

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/disk"
)

// A segmentPreallocator creates segment files in the background, before appends need
// them. The first write to a disk block is slow, because the file system must commit
// its journal. The preallocator pays that cost early by writing zeros to each file.
//
// Under heavy load, appends may need a file before it has been zeroed. The
// preallocator then only reserves the disk space. Appends are large under such load,
// so a journal commit costs less than writing every block twice.
type segmentPreallocator struct {
	dir      logDirectory
	sizes    segmentSizeLimits
	nextID   func() uint64
	register func(id uint64) error // adds a segment to the manifest

	// Used only by the writer.
	queue    []*segment // ready segments in log order
	pending  bool       // a request is outstanding
	lastSize int64      // size of the latest segment

	outpaced bool // the last segment was needed before it was filled; used only by run

	requests chan preallocRequest // at most one outstanding
	results  chan preallocResult  // one per request
	urgent   chan struct{}        // holds a token while an append is blocked
	quit     chan struct{}        // closed by stop
	done     sync.WaitGroup
}

// preallocRequest holds a preferred segment size and the minimum to accept on a full disk.
type preallocRequest struct{ size, minSize int64 }

type preallocResult struct {
	segment *segment
	err     error
}

var errStopped = errors.New("log is closing")

func (p *segmentPreallocator) start() {
	p.requests, p.results, p.urgent = make(chan preallocRequest, 1), make(chan preallocResult, 1), make(chan struct{}, 1)
	p.quit = make(chan struct{})
	p.done.Go(p.run)
}

// stop ends preallocation and closes the unused segments. The next Open reuses them.
func (p *segmentPreallocator) stop() error {
	close(p.quit)
	p.done.Wait()

	select {
	case r := <-p.results:
		if r.segment != nil {
			p.queue = append(p.queue, r.segment)
		}
	default:
	}

	var errs []error
	for _, s := range p.queue {
		errs = append(errs, s.release())
	}
	p.queue = nil
	return errors.Join(errs...)
}

func (p *segmentPreallocator) run() {
	for {
		select {
		case <-p.quit:
			return
		case req := <-p.requests:
			s, err := p.create(req.size)
			for disk.IsFull(err) && req.size > req.minSize {
				req.size = max(roundUp(req.size/4, pageSize), req.minSize)
				s, err = p.create(req.size)
			}
			p.results <- preallocResult{s, err}
		}
	}
}

// requestNext starts creating a spare log file unless one is ready or underway.
func (p *segmentPreallocator) requestNext() {
	if !p.pending && len(p.queue) == 0 {
		p.request(p.sizes.nextSize(p.lastSize), p.sizes.nextSize(0))
	}
}

// resize makes the next segment about as large as expected, the number of bytes that will
// soon be appended. If the ready segments are much larger, it gives them up and returns them.
func (p *segmentPreallocator) resize(expected int64) (oversized []*segment) {
	select {
	case r := <-p.results:
		if p.pending = false; r.err == nil {
			p.queue = append(p.queue, r.segment)
		}
	default:
	}

	p.lastSize = min(expected/4, p.sizes.max)
	if len(p.queue) > 0 && p.queue[0].size > p.sizes.nextSize(p.sizes.nextSize(p.lastSize)) {
		oversized, p.queue = p.queue, nil
	}
	return oversized
}

func (p *segmentPreallocator) request(size, minSize int64) {
	p.pending = true
	p.requests <- preallocRequest{size, min(size, minSize)}
}

// take waits for a segment with space for the given number of bytes. It also
// returns the segments it skipped as too small. It can be retried after an error.
func (p *segmentPreallocator) take(need int64) (next *segment, skipped []*segment, err error) {
	requested := false // this call made the outstanding request
	for i := 0; ; {
		for ; i < len(p.queue); i++ {
			if next = p.queue[i]; pageSize+need <= next.size {
				skipped = p.queue[:i:i]
				p.queue = p.queue[i+1:]
				p.requestNext()
				return next, skipped, nil
			}
		}

		p.expedite() // before the request, so it applies from the start
		if !p.pending {
			minSize := roundUp(pageSize+need, pageSize)
			p.request(max(p.sizes.nextSize(p.lastSize), minSize), minSize)
			requested = true
		}

		// An earlier request may have failed for a transient reason, so report only
		// this call's error.
		r := <-p.results
		p.pending = false
		select {
		case <-p.urgent: // the next segment is not urgent
		default:
		}
		switch {
		case r.err == nil:
			p.lastSize = min(r.segment.size, p.sizes.max)
			p.queue = append(p.queue, r.segment)
		case requested:
			return nil, nil, r.err
		}
	}
}

// expedite makes the segment that is being preallocated finish without pauses.
func (p *segmentPreallocator) expedite() {
	chansync.Notify(p.urgent)
}

// create durably allocates a segment and adds it to the manifest.
func (p *segmentPreallocator) create(size int64) (*segment, error) {
	id := p.nextID()
	f, err := p.dir.Create(segmentName(id))
	if err != nil {
		return nil, fmt.Errorf("create segment: %w", err)
	}

	s := newSegment(id, newSalt(), size, f)

	if err = p.fill(s); err == nil {
		err = p.dir.Sync()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("allocate segment %s: %w", s.name, err), f.Close(), p.dir.Remove(s.name))
	}

	if err := p.register(id); err != nil {
		return nil, errors.Join(err, f.Close()) // the manifest may list the file, so keep it
	}
	return s, nil
}

// These settings pace the preallocation of a segment file, which fills it with
// zeros. Syncing those writes delays appends, so it takes small steps with pauses.
const (
	fillStep        = 256 << 10
	urgentFillStep  = 1 << 20
	fillPauseFactor = 3 // pause as a multiple of the last step's duration

	// outpacedDelay postpones a fill that is unlikely to finish in time.
	outpacedDelay = 2 * time.Second
)

func (p *segmentPreallocator) fill(s *segment) error {
	b := make([]byte, min(urgentFillStep, s.size))
	copy(b, s.header())
	pause := time.NewTimer(0)
	defer pause.Stop()
	if p.outpaced {
		p.outpaced = false
		pause.Reset(outpacedDelay)
	}

	for off := int64(0); off < s.size; {
		select {
		case <-p.quit:
			return errStopped
		case <-p.urgent:
			p.expedite() // for the next step too
		case <-pause.C:
		}

		step := int64(fillStep)
		if len(p.urgent) > 0 {
			// An append is waiting. Only reserve the rest, or else fill it faster.
			if off > 0 && s.f.Allocate(off, s.size-off) == nil { // the first step writes the header
				p.outpaced = true
				s.unwritten = s.size - off
				return s.f.Sync()
			}
			step = urgentFillStep
		}

		started := time.Now()
		part := b[:min(step, s.size-off)]
		if _, err := s.f.WriteAt(part, off); err != nil {
			return err
		}
		if err := s.f.Sync(); err != nil {
			return err
		}

		if off == 0 {
			clear(b[:segmentHeader])
		}
		off += int64(len(part))
		pause.Reset(fillPauseFactor * time.Since(started))
	}
	return nil
}
