package alerting

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/notify"
)

const (
	// An alert counts as recurring if it has resolved manyReturns times within returnPeriod.
	manyReturns  = 2
	returnPeriod = 7 * 24 * time.Hour

	maxRecurrences  = 200 // subjects per receiver
	recurrenceSpace = "escapement.alert-returns"

	objectiveAdvice = "This alert keeps returning. If that is normal, use Expect to give the task an objective, which replaces it."
)

// A recurrenceLog records when the heuristic alerts of one receiver were resolved; see
// [Alert.isGuess]. It uses a replicated record, so that a daily deploy does not erase the history
// of a nightly alert. It is safe for concurrent use.
type recurrenceLog struct {
	replica  *replica.Replica
	receiver string
}

// resolutions holds the latest times at which alerts resolved, oldest first, by [Alert.recurrenceKey].
type resolutions map[string][]time.Time

// load returns the resolutions within returnPeriod of now. The advice is optional, so it
// ignores a malformed record.
func (l *recurrenceLog) load(now time.Time) resolutions {
	return decodeResolutions(l.replica.Record(recurrenceSpace, l.receiver).Data, now)
}

// add records a resolved incident, unless it overlapped the previous one of its subject. Alerts
// that fire together, or go to several recipients, thus count once.
func (l *recurrenceLog) add(ctx context.Context, incident *notify.Incident[Alert]) error {
	if incident.Resolved.IsZero() || !incident.Problem.isGuess() {
		return nil
	}
	key := incident.Problem.recurrenceKey()
	return l.replica.UpdateRecord(ctx, recurrenceSpace, l.receiver, func(old []byte) ([]byte, error) {
		all := decodeResolutions(old, incident.Resolved)
		times := all[key]
		overlaps := len(times) > 0 && !incident.Opened.After(times[len(times)-1])
		if overlaps || len(times) == 0 && len(all) >= maxRecurrences {
			return old, nil
		}
		all[key] = append(times[max(len(times)-manyReturns+1, 0):], incident.Resolved)
		return json.Marshal(all)
	})
}

func decodeResolutions(data []byte, now time.Time) resolutions {
	var stored resolutions
	if json.Unmarshal(data, &stored) != nil || stored == nil {
		return make(resolutions)
	}
	for key, times := range stored {
		stored[key] = slices.DeleteFunc(times, func(t time.Time) bool { return now.Sub(t) > returnPeriod })
	}
	maps.DeleteFunc(stored, func(_ string, times []time.Time) bool { return len(times) == 0 })
	return stored
}

// advise appends the suggestion of an objective to a's text, if a is a recurring heuristic alert.
func (r resolutions) advise(a *Alert) {
	if len(r) > 0 && a.isGuess() && len(r[a.recurrenceKey()]) >= manyReturns {
		a.Text = strings.TrimLeft(a.Text+"\n"+objectiveAdvice, "\n")
	}
}

// recurrenceKey is like [Alert.key], but all errors or schedules of a task share one.
func (n *Alert) recurrenceKey() string {
	v := &n.Values
	subject := "task " + v.Task
	if v.Task == "" {
		subject = cmp.Or(v.Schedule, "queue "+v.Queue)
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(n.sentKind()+" "+subject)))
}

// isGuess reports whether n judges a task's workload by a built-in threshold, which an objective replaces.
func (n *Alert) isGuess() bool {
	if n.Values.Site != "" { // the site has the task
		return false
	}
	switch n.Kind {
	case "cause", "ticks", "no_worker", "person":
		return n.Values.Task != ""
	case "queue":
		return true
	}
	return n.Kind == "health" && n.problem().Guessed()
}
