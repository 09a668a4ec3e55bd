package seglog

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"
)

// spares makes segments ahead of their use: written once with zeros, because to write to space that never was
// written costs a commit of the file system's journal. Its one goroutine runs from start to stop.
type spares struct {
	in    folder
	sizes sizes
	name  func() uint64         // the id of the next segment
	keep  func(id uint64) error // makes it part of the log, durably

	// For the writer alone.
	queue   []*segment // ready, in the order of the log
	asked   bool       // a result is still to come
	largest int64      // size of the newest segment asked for or in the log

	asks    chan wish     // capacity 1: at most one is asked for
	results chan prepared // capacity 1: one for each ask
	hurry   chan struct{} // capacity 1, a token: the log waits for a segment
	quit    chan struct{} // closed by stop
	done    sync.WaitGroup
}

// wish is the size of a segment to be made, and the least one that will do if the disk has no room for it.
type wish struct{ size, least int64 }

type prepared struct {
	segment *segment
	err     error
}

var errStopped = errors.New("closing")

func (p *spares) start() {
	p.asks, p.results, p.hurry = make(chan wish, 1), make(chan prepared, 1), make(chan struct{}, 1)
	p.quit = make(chan struct{})
	p.done.Go(p.run) // until stop
}

// stop ends the goroutine, and forgets the segments that are ready: they are on disk for the next opening.
func (p *spares) stop() error {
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

func (p *spares) run() {
	for {
		select {
		case <-p.quit:
			return
		case w := <-p.asks:
			s, err := p.create(w.size)
			for errors.Is(err, syscall.ENOSPC) && w.size > w.least {
				w.size = max(roundUp(w.size/4, pageSize), w.least)
				s, err = p.create(w.size)
			}
			p.results <- prepared{s, err}
		}
	}
}

// ask has a segment made, unless one is ready or under way.
func (p *spares) ask() {
	if !p.asked && len(p.queue) == 0 {
		p.askFor(p.sizes.after(p.largest), p.sizes.after(0))
	}
}

func (p *spares) askFor(size, least int64) {
	p.asked = true
	p.asks <- wish{size, min(size, least)}
}

// take returns the next segment with room for need bytes, and those before it that are too small. It waits if the
// segment is not ready; after an error nothing has changed and take may be called again.
func (p *spares) take(need int64) (next *segment, skipped []*segment, err error) {
	fresh := false // the result under way was asked for by this call
	for i := 0; ; {
		for ; i < len(p.queue); i++ {
			if next = p.queue[i]; pageSize+need <= next.size {
				skipped = p.queue[:i:i]
				p.queue = p.queue[i+1:]
				p.ask()
				return next, skipped, nil
			}
		}

		p.wake() // before asking, so that the whole segment is made in a hurry
		if !p.asked {
			least := roundUp(pageSize+need, pageSize)
			p.askFor(max(p.sizes.after(p.largest), least), least)
			fresh = true
		}

		// A segment that was asked for before this call may have failed for a reason that has passed. So only an error
		// of its own segment is the answer.
		r := <-p.results
		p.asked = false
		select {
		case <-p.hurry: // the next one has time
		default:
		}
		switch {
		case r.err == nil:
			p.largest = min(r.segment.size, p.sizes.most)
			p.queue = append(p.queue, r.segment)
		case fresh:
			return nil, nil, r.err
		}
	}
}

// wake has the segment under way made without rests.
func (p *spares) wake() {
	select {
	case p.hurry <- struct{}{}:
	default: // it was told before
	}
}

// create makes one segment that is durable and part of the log.
func (p *spares) create(size int64) (*segment, error) {
	id := p.name()
	f, err := p.in.Create(segmentName(id))
	if err != nil {
		return nil, fmt.Errorf("create segment: %w", err)
	}

	var salt [8]byte
	_, _ = rand.Read(salt[:]) // it never fails
	s := newSegment(id, binary.LittleEndian.Uint64(salt[:])|1<<63, size, f)

	if err = p.fill(s); err == nil {
		err = p.in.Sync()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("make segment %s: %w", s.name, err), f.Close(), p.in.Remove(s.name))
	}

	if err := p.keep(id); err != nil {
		return nil, errors.Join(err, f.Close()) // whether it was kept is unknown, so the file must stay
	}
	return s, nil
}

// A segment is filled bit by bit, since each sync holds up the appends. After each the disk is the log's alone for a while.
//
// While the log waits for the segment there are no appends to hold up, and a write that waits for long counts as a disk that hangs. So then
// there are fewer syncs, and no rests.
const (
	fillStep  = 256 << 10
	fillHurry = 1 << 20
	fillRest  = 3 // times as long as the last step took
)

func (p *spares) fill(s *segment) error {
	b := make([]byte, min(fillHurry, s.size))
	copy(b, s.header())
	rest := time.NewTimer(0)
	defer rest.Stop()

	for off := int64(0); off < s.size; {
		select {
		case <-p.quit:
			return errStopped
		case <-p.hurry:
			p.wake() // for the next step too
		case <-rest.C:
		}

		step := int64(fillStep)
		if len(p.hurry) > 0 {
			step = fillHurry
		}

		began := time.Now()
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
		rest.Reset(fillRest * time.Since(began))
	}
	return nil
}
