package dispatch

import (
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// maxDeclarationHold limits how long, in ns, a leader that is slow to start delays missed ticks.
const maxDeclarationHold = int64(30 * time.Second)

// A declarationHold keeps a node that leads while it is still starting from deciding the missed
// ticks of declared schedules, because it may be about to declare another catch-up policy.
// Ticks that are on time do not wait. A process holds ticks at most once.
type declarationHold struct {
	since, until int64 // elapsed ns; 0 until a tick is parked
	over         bool

	// All by schedule number.
	parked map[uint64]bool            // their timers have fired
	urgent map[uint64]*store.Schedule // to decide in this entry, by the policy of this definition
	exempt map[uint64]bool            // were urgent
}

func (h *declarationHold) park(number uint64, elapsed int64) {
	if h.parked == nil {
		h.parked, h.urgent, h.exempt = make(map[uint64]bool), make(map[uint64]*store.Schedule), make(map[uint64]bool)
		h.since, h.until = elapsed, elapsed+maxDeclarationHold
	}
	h.parked[number] = true
}

// delay is like [tickBurst.delay] for the time that the ticks of sc may have been held.
func (h *declarationHold) delay(sc *store.Schedule, elapsed int64) int64 {
	if sc.Declared == 0 || h.until == 0 || elapsed > h.until+missedAfter {
		return 0
	}
	return max(min(elapsed, h.until)-h.since, 0)
}

// Declared tells the dispatcher that the node has stored its declarations. It reports whether
// missed ticks have waited for that. The next log entry begins to decide them.
func (d *Dispatcher) Declared() (held bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	h := &d.timers.startup
	h.over = true
	if len(h.parked) == 0 {
		return false
	}
	h.until = min(h.until, d.cfg.now().elapsed)
	d.wakeUp()
	return d.leading
}

// awaitsDeclarations reports whether sc has missed ticks that must not be decided yet.
func (a *timerQueue) awaitsDeclarations(e *logEntryBuilder, sc *store.Schedule) bool {
	if a.startup.over || a.cfg.HoldsForDeclarations == nil || a.startup.exempt[sc.Number] {
		return false
	}
	missed := !sc.Paused && sc.Next != 0 && e.on(sc.Trigger.TickClock())-sc.Next > missedAfter
	return missed && sc.Declared != 0 && a.cfg.HoldsForDeclarations(e.st)
}

// catchUpBefore keeps put from replacing a trigger whose missed ticks are held, which could drop
// them. The put is rejected, the same entry decides the ticks, and the caller sends it again.
func (a *timerQueue) catchUpBefore(e *logEntryBuilder, put *store.PutSchedule) {
	if a.startup.over {
		return
	}
	def := &put.Schedule
	sc := e.st.Schedule(def.ID)
	if sc == nil || !a.awaitsDeclarations(e, sc) || store.KeepsTick(sc, def) {
		return
	}
	if ignored := put.Again(sc) || def.App == sc.App && def.Gen < sc.Gen; ignored {
		return
	}
	put.Keep = true
	a.startup.park(sc.Number, e.elapsed)
	a.startup.urgent[sc.Number] = def
}

// releaseMissed decides the held ticks that a put waits for. Once the hold is over, it sets the
// timers of the others again.
func (a *timerQueue) releaseMissed(e *logEntryBuilder) {
	h := &a.startup
	if len(h.parked) == 0 {
		return
	}

	for _, number := range slices.Sorted(maps.Keys(h.urgent)) {
		h.exempt[number] = true
		if sc := a.armedSchedule(e.st, number); sc != nil {
			fresh := len(e.fresh)
			a.decideTick(e, withCatchUpOf(sc, h.urgent[number]))
			e.fresh = e.fresh[:fresh] // the put can update the run only until it is leased
		}
	}
	clear(h.urgent)
	if !h.over && e.elapsed < h.until {
		return
	}

	for _, number := range slices.Sorted(maps.Keys(h.parked)) {
		if sc := a.armedSchedule(e.st, number); sc != nil {
			a.disarm(number)
			a.armTick(e.st, sc)
		}
	}
	*h = declarationHold{since: h.since, until: h.until, over: true}
}

// armedSchedule returns a schedule if its next tick is still to be proposed, or else nil.
func (a *timerQueue) armedSchedule(st *store.State, number uint64) *store.Schedule {
	if at := a.schedules.armed(number); at == 0 || at == deciding {
		return nil
	}
	return numberedSchedule(st, number)
}

// withCatchUpOf returns a copy of sc with the settings of def that select missed ticks.
func withCatchUpOf(sc, def *store.Schedule) *store.Schedule {
	n := *sc
	n.CatchUp, n.MaxAge, n.MaxCount = def.CatchUp, def.MaxAge, def.MaxCount
	if def.Spec != nil && def.Spec.ExpireAfter != sc.Spec.ExpireAfter {
		n.Spec = sc.Spec.Copy()
		n.Spec.ExpireAfter = def.Spec.ExpireAfter
	}
	return &n
}
