package usage

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// maxReadsPerSecond limits the disk reads for finished runs that still hold a unique key.
const maxReadsPerSecond = 16

// A uniqueKeyChecker warns of calls that were duplicates of another tenant's run, and of those
// that were no duplicates only because they gained UniquePerTenant.
type uniqueKeyChecker struct {
	reporter *Reporter
	find     RunFinder
	unread   chan collision // whose holders are not in memory

	second int64 // on the elapsed clock
	reads  int   // in that second
}

// A collision is a call whose unique key another run holds.
type collision struct {
	call   *store.Spec
	holder store.RunID
}

// check examines the calls of e that res rejected or skipped for their unique keys.
func (c *uniqueKeyChecker) check(st *store.State, e *store.Enqueue, res *store.Result) {
	calls, rejected := callDecoder{command: e}, res.Code == store.CodeUnique
	var inBatch *store.Spec // of a holder that was rejected along with its duplicate
	if rejected {
		if i := slices.IndexFunc(e.Runs, func(n store.NewRun) bool { return n.ID == res.Run }); i >= 0 {
			inBatch = calls.spec(i)
		}
	}

	for i := range e.Runs {
		var holder store.RunID
		switch {
		case rejected && e.Runs[i].Unique == res.Text:
			holder = res.Run
		case i < len(res.Each) && res.Each[i] == store.CodeUnique:
			holder, _ = res.Existing(i)
		default:
			continue
		}

		held := inBatch
		if run := st.Run(holder); run != nil {
			held = run.Spec
		}
		switch {
		case held == nil:
			c.readLater(&calls, i, holder, st.Meta().Elapsed)
		case sharesKeys(held) && c.reporter.isNew(held.Task, message.UsageKeyOfOther):
			c.compare(calls.spec(i), held)
		}
	}
}

// checkRescoped examines the new run r, whose option may come from its call instead of its task.
func (c *uniqueKeyChecker) checkRescoped(st *store.State, r *store.Run) {
	if !r.Spec.UniquePerTenant || r.More == nil || r.More.Unique == "" {
		return
	}
	now := st.Meta().Elapsed
	holder, held := st.UniqueHolder(r.Spec.Task, r.More.Unique, now)
	if !held || !c.reporter.isNew(r.Spec.Task, message.UsageKeysRescoped) {
		return
	}
	if run := st.Run(holder); run != nil {
		c.compare(r.Spec, run.Spec)
	} else if c.mayRead(now) {
		c.enqueue(collision{r.Spec, holder})
	}
}

func (c *uniqueKeyChecker) compare(call, holder *store.Spec) {
	switch {
	case call == nil || call.Task != holder.Task:
	case sharesKeys(call) && sharesKeys(holder) && call.Tenant != holder.Tenant:
		c.reporter.Effect(call.Task, message.UsageKeyOfOther, call.Task)
	case call.UniquePerTenant && !holder.UniquePerTenant && call.Tenant == holder.Tenant:
		c.reporter.Effect(call.Task, message.UsageKeysRescoped, call.Task)
	}
}

// readLater passes call i to readHolders, unless there are too many.
func (c *uniqueKeyChecker) readLater(calls *callDecoder, i int, holder store.RunID, elapsed int64) {
	if !c.mayRead(elapsed) {
		return
	}
	if call := calls.spec(i); sharesKeys(call) && c.reporter.isNew(call.Task, message.UsageKeyOfOther) {
		c.enqueue(collision{call, holder})
	}
}

// mayRead takes one read from the current second's budget, and reports whether there was one.
func (c *uniqueKeyChecker) mayRead(elapsed int64) bool {
	if second := elapsed / int64(time.Second); second != c.second {
		c.second, c.reads = second, 0
	}
	c.reads++
	return c.reads <= maxReadsPerSecond
}

func (c *uniqueKeyChecker) enqueue(x collision) {
	select {
	case c.unread <- x:
	default:
	}
}

// readHolders checks collisions outside the state lock, until ctx is done.
func (c *uniqueKeyChecker) readHolders(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case x := <-c.unread:
			if holder, err := c.find(x.holder); err == nil { // a key may outlast its run's record
				c.compare(x.call, holder.Spec)
			}
		}
	}
}

// sharesKeys reports whether spec, which may be nil, has a tenant that shares unique keys with others.
func sharesKeys(spec *store.Spec) bool {
	return spec != nil && spec.Tenant != "" && !spec.UniquePerTenant
}

// A callDecoder decodes the options of one command's calls. A lasting cache would keep
// the names of erased tenants.
type callDecoder struct {
	command *store.Enqueue
	specs   store.Specs
}

// spec returns the options of call i, or nil. The calls after a rejected one were not validated.
func (d *callDecoder) spec(i int) *store.Spec {
	index := d.command.Runs[i].Spec
	if uint64(index) >= uint64(len(d.command.Specs)) {
		return nil
	}
	spec, _ := d.specs.Intern(d.command.Specs[index]) // the state has decoded it before
	return spec
}
