package console

import (
	"context"
	"log/slog"
	"net/http"
	"reflect"
	"time"

	"github.com/escapement-go/scheduler"
)

// What tests outside the package look at.

// Route is a row of the table.
type Route struct {
	Method, Path string
	Action       Action
	Changes      bool
	Input        reflect.Type
}

// Routes returns the table.
func Routes() (all []Route) {
	for _, r := range routes() {
		all = append(all, Route{r.method, r.path, r.action, r.action.changes(), r.in})
	}
	return all
}

// Kinds returns the errors that have a problem of their own, by its word.
func Kinds() map[string]error {
	all := make(map[string]error)
	for _, k := range kinds {
		all[k.word] = k.err
	}
	return all
}

// ProblemOf is problemOf.
func ProblemOf(err error) *Problem { return problemOf(err) }

// MountOf is mountOf.
func MountOf(r *http.Request, configured string) (mount, rest string) { return mountOf(r, configured) }

// MaskText is maskText.
func MaskText(text string) string { return maskText(text) }

// MaskJSON is maskJSON, with a field "salary" that the application hides.
func MaskJSON(data string) string {
	a := &api{config: Config{Mask: func(_, field string) bool { return field == "salary" }}}
	return string(a.maskJSON("task", []byte(data)))
}

// Memos are memos that cost something together.
type Memos struct {
	all  thrift
	each [10]memo[none]
}

// Behind has searches go on behind those who ask.
func (m *Memos) Behind() {
	m.all.log = slog.New(slog.DiscardHandler)
	m.all.behind = func(search func(context.Context)) bool { go search(context.Background()); return true } // the test waits for it
}

// Get calls find if the value of a memo is too old.
func (m *Memos) Get(i int, age time.Duration, find func()) error {
	q := &request{http: new(http.Request), thrift: &m.all, began: time.Now()}
	_, err := m.each[i].get(q, age, func(context.Context) (none, error) { find(); return none{}, nil })
	return err
}

// Pull asks for moments of the past more quickly than they can be opened, and returns how many of them were.
func Pull(ctx context.Context, s *scheduler.Scheduler, times ...time.Time) (opened int) {
	now := newAPI(s, Config{})
	var all []*past
	for _, t := range times {
		x, _ := now.pasts.at(t)
		all = append(all, x)
	}
	for _, x := range all {
		now.pasts.fill(ctx, now, x)
		if x.api != nil {
			opened++
		}
	}
	return opened
}
