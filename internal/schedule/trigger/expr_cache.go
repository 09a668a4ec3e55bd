package trigger

import (
	"cmp"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// An ExprKey is equal for cron expressions that fire at the same times. It does not cover a
// trigger's bounds, exclusions or jitter.
type ExprKey struct {
	expr, zone string
	hashKey    string // empty unless the expression may use it
	dialect    uint32
	dst        uint8
}

// KeyOf returns the key of t's expression. ok is false if t has none, or if its hashed (H)
// fields may depend on the schedule's ID.
func KeyOf(t *store.Trigger) (key ExprKey, ok bool) {
	key = ExprKey{expr: t.Expr, zone: t.Zone, dialect: t.Dialect, dst: t.DST}
	mayHash := strings.Contains(t.Expr, "(") || strings.Count(t.Expr, "H") > strings.Count(t.Expr, "THU")
	if mayHash {
		key.hashKey = t.HashKey
	}
	return key, t.Kind == store.TriggerCron && (!mayHash || t.HashKey != "")
}

// maxCachedExprs allows for each minute of the day in 22 zones. An entry takes about 500 bytes.
var maxCachedExprs = threshold.New(1<<15, 1)

// An ExprCache shares parsed cron expressions, and their latest results, between triggers.
// Bounds and calendars are applied to those results by each trigger, so an entry is never
// outdated. The zero value is ready, and safe for concurrent use.
type ExprCache struct {
	mu    sync.Mutex // guards exprs
	exprs map[ExprKey]*sharedExpr
}

// load parses the expression of the cron trigger t, or finds it in c, which may be nil.
func (c *ExprCache) load(t *store.Trigger, id string) (*cron.Expr, *sharedExpr, error) {
	key, ok := KeyOf(t)
	if c == nil || !ok {
		expr, err := Expr(t, id)
		return expr, nil, err
	}

	c.mu.Lock()
	shared := c.exprs[key]
	c.mu.Unlock()
	if shared != nil {
		return shared.expr, shared, nil
	}

	// The strings may be part of a larger buffer, which the cache must not keep alive.
	key.expr, key.zone, key.hashKey = strings.Clone(key.expr), strings.Clone(key.zone), strings.Clone(key.hashKey)
	own := store.Trigger{Kind: t.Kind, Expr: key.expr, Zone: key.zone, Dialect: key.dialect, DST: key.dst}
	expr, err := Expr(&own, cmp.Or(key.hashKey, "unused"))
	if err != nil {
		return nil, nil, err
	}
	shared = &sharedExpr{expr: expr, interval: strings.Contains(key.expr, "@") && expr.AST().Every > 0}
	c.add(key, shared)
	return expr, shared, nil
}

func (c *ExprCache) add(key ExprKey, shared *sharedExpr) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.exprs == nil {
		c.exprs = make(map[ExprKey]*sharedExpr)
	}
	if len(c.exprs) >= maxCachedExprs.Get() {
		for other := range c.exprs { // evict an arbitrary entry
			delete(c.exprs, other)
			break
		}
	}
	c.exprs[key] = shared
}

// A sharedExpr remembers an expression's latest results. Schedules that tick together need
// the same few: the tick after this one, and the next three for the default timeout.
type sharedExpr struct {
	expr     *cron.Expr
	interval bool // "@every", whose results depend on fractions of a second

	mu      sync.Mutex                     // guards the fields below
	results [4]struct{ after, next int64 } // Unix seconds; next is 0 in an unused element
	oldest  uint8
}

// next returns the result of [cron.Expr.Next].
func (s *sharedExpr) next(after time.Time) time.Time {
	if s.interval {
		return s.expr.Next(after)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	second := after.Unix()
	for _, r := range s.results {
		if r.next != 0 && r.after == second {
			return time.Unix(r.next, 0).In(s.expr.Location())
		}
	}

	next := s.expr.Next(after)
	if !next.IsZero() {
		s.results[s.oldest].after, s.results[s.oldest].next = second, next.Unix()
		s.oldest = (s.oldest + 1) % uint8(len(s.results))
	}
	return next
}
