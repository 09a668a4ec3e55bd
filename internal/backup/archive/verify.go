package archive

import (
	"context"
	"fmt"
	"os"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// Provable returns the pieces of a node that [Archive.Prove] can replay: the node has begun the next one right behind their last entries. A
// piece that takes more than so many bytes is not among them.
func (a *Archive) Provable(node string, most int64) (list []Piece) {
	for _, p := range a.Pieces {
		info, err := os.Stat(p.Path)
		if p.Node == node && err == nil && info.Size() <= most && a.next(&p) != nil {
			list = append(list, p)
		}
	}
	return list
}

// next returns the piece that goes on from a piece without a gap, nil if there is none.
func (a *Archive) next(p *Piece) *Piece {
	for i := range a.Pieces {
		if n := &a.Pieces[i]; n.Node == p.Node && n.prev == p.Index && n.Index > p.Index && n.Index <= p.Last {
			return n
		}
	}
	return nil
}

// Prove replays a piece, and compares what comes out with the live state at the beginning of the next one. ctx is asked often whether to go on.
// Errors: [store.ErrCorrupt] if they differ, or one of the two is damaged; that of ctx.
func (a *Archive) Prove(ctx context.Context, p *Piece) error {
	next := a.next(p)
	if next == nil {
		return fmt.Errorf("%s: no piece follows: %w", p.Path, store.ErrNotFound)
	}
	state, err := next.live(ctx)
	if err != nil {
		return err
	}
	want := state.Digest() // and the state may go: one at a time is in memory

	if state, err = p.live(ctx); err != nil {
		return err
	}
	for e, err := range p.entries(p.Index) {
		if err == nil && e.Index > next.Index {
			break
		}
		if err == nil {
			err = state.Replay(e)
		}
		if err == nil {
			err = ended(ctx)
		}
		if err != nil {
			return err
		}
		if f := state.TakeFlush(); f != nil { // the history is not asked for
			state.Flushed(f)
		}
	}
	if state.Meta().Index != next.Index || state.Digest() != want {
		return fmt.Errorf("%s: %w", p.Path, &store.CorruptError{Reason: "its entries do not lead to the state that " + next.Path + " begins with"})
	}
	return nil
}

// live returns the live state that a piece begins with.
func (p *Piece) live(ctx context.Context) (*store.State, error) {
	r, file, err := p.open()
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // it was only read
	r.Rest = resting(ctx)
	state, err := frames.ReadLive(r)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.Path, err)
	}
	state.Rest(resting(ctx))
	return state, nil
}
