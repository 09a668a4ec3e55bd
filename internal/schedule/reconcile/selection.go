package reconcile

import (
	"context"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// An Outline is what a bulk action must know to select a schedule.
type Outline struct {
	Subject
	Paused, Declared bool

	Ref store.ScheduleRef // set by [Reconciler.Outlines]
}

// Outlines is like [Reconciler.Find] for a bulk action. It decodes no schedule unless
// onlyFailing is set, and has the order of a [storebridge.ScheduleSelection].
func (r *Reconciler) Outlines(ctx context.Context, query store.ScheduleQuery, onlyFailing bool) iter.Seq2[Outline, error] {
	return func(yield func(Outline, error) bool) {
		if matchesNothing(&query) {
			return
		}
		var selection storebridge.ScheduleSelection[store.State, store.ScheduleRef]
		q := prepareQuery(query, onlyFailing)
		r.node.Replica.View(func(st *store.State) {
			selection = storeops.Table.SelectSchedules(st, &q, store.RunID{})
		})
		r.outlinesOf(ctx, selection, onlyFailing)(yield)
	}
}

// outlinesOf consumes a selection. The only error is that of ctx.
func (r *Reconciler) outlinesOf(ctx context.Context, selection storebridge.ScheduleSelection[store.State, store.ScheduleRef], onlyFailing bool) iter.Seq2[Outline, error] {
	return func(yield func(Outline, error) bool) {
		progress := beginPass(ctx)
		for more := true; more; {
			if err := ctx.Err(); err != nil {
				yield(Outline{}, err)
				return
			}
			page := r.readPage(onlyFailing, func(st *store.State) (page []store.ScheduleRef) {
				page, more = selection.NextPage(st)
				return page
			})

			read := time.Now()
			for _, ref := range page {
				o := Outline{Paused: ref.Paused(), Declared: ref.Declared(), Ref: ref}
				o.Schedule, o.Task, o.Queue, o.Tenant = ref.Names()
				if !yield(o, nil) {
					return
				}
				progress.Add(1)
				if ctx.Err() != nil || time.Since(read) >= maxPageAge {
					selection.ResumeAfter(ref)
					more = true
					break
				}
			}
		}
	}
}
