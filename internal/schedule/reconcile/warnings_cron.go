package reconcile

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A cronCheck holds the facts that depend only on a cron expression and its zone. It is immutable.
type cronCheck struct {
	warnings []Warning
	cadence  cadence
}

// cronChecks caches a day's checks, since many schedules share few expressions.
type cronChecks struct {
	mu    sync.Mutex
	day   int64
	byKey map[cronCheckKey]cronCheck
}

type cronCheckKey struct {
	expr, zone string
	dialect    uint32
	dst        uint8
}

// maxCronChecks limits the size of [cronChecks], which starts over when it is full.
var maxCronChecks = threshold.New(1<<15, 1)

// checkCron checks the cron expression of sc, if it has one. Its warnings are the lint findings
// that are not mere notes. Their kinds are the rules, with underscores for hyphens.
func (r *Reconciler) checkCron(sc *store.Schedule) cronCheck {
	t := &sc.Trigger
	if t.Kind != store.TriggerCron {
		return cronCheck{}
	}
	key := cronCheckKey{expr: t.Expr, zone: t.Zone, dialect: t.Dialect, dst: t.DST}
	wall, _ := r.node.Replica.Now()
	day := wall / int64(24*time.Hour)
	if check, ok := r.crons.get(key, day); ok {
		return check
	}

	var check cronCheck
	if expr, err := trigger.Expr(t, sc.ID); err == nil {
		check = newCronCheck(expr, time.Unix(0, wall))
	}
	r.crons.put(key, day, check)
	return check
}

// newCronCheck checks expr for all schedules that share it. So it omits the findings about a
// hashed field, whose value differs between them.
func newCronCheck(expr *cron.Expr, now time.Time) cronCheck {
	check, ast := cronCheck{cadence: cadenceOf(expr, now)}, expr.AST()
	hashed := map[cron.Field]bool{
		cron.FieldHour:       hasHash(ast.Hour), // findings about daylight saving time
		cron.FieldDayOfMonth: hasHash(ast.DayOfMonth) || hasHash(ast.Month),
	}
	for _, f := range expr.Lint(now, now.AddDate(1, 0, 0)) {
		if f.Severity >= cron.Warning && !hashed[f.Field] && f.Rule != cron.RuleOver { // see warnNoTicks
			check.warnings = append(check.warnings, Warning{strings.ReplaceAll(string(f.Rule), "-", "_"), f.Text})
		}
	}
	return check
}

func hasHash(n cron.Node) bool {
	switch n := n.(type) {
	case cron.Hash:
		return true
	case cron.Step:
		return hasHash(n.Of)
	case cron.List:
		return slices.ContainsFunc(n.Items, hasHash)
	}
	return false
}

func (c *cronChecks) get(key cronCheckKey, day int64) (cronCheck, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	check, ok := c.byKey[key]
	return check, ok && c.day == day
}

func (c *cronChecks) put(key cronCheckKey, day int64, check cronCheck) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byKey == nil || c.day != day || len(c.byKey) >= maxCronChecks.Get() {
		c.day, c.byKey = day, make(map[cronCheckKey]cronCheck)
	}
	c.byKey[key] = check
}
