package archive

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"reflect"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// A veil takes out of records and commands what a recording must not tell: what customers are called, what a run was given, what it
// answered. It is a walk over all fields, and what it does not know it hides. So a new field tells nothing before somebody decides that it may.
//
// A hidden text becomes a word that stands for it in this recording alone. So what was equal stays equal, and unique keys, keys of queues
// and tenants decide as they did. Nobody can try out which text it was: the secret is not kept.
type veil struct {
	secret []byte
	marks  map[reflect.Type][]mark // by struct, of its fields
	known  store.Specs
}

// A mark says what the veil does with the texts of a field.
type mark byte

const (
	hides mark = iota // texts become other words; bytes, which nobody compares, are left out
	shows             // the field stays as it is, with all that it holds
	words             // its bytes become a word too, since a schedule with another input is another version
	tails             // what stands before the first NUL is the name of a queue or a task, and stays
	specs             // it has encoded specs
	dates             // it is an iCalendar file, of which only the times stay
)

// shown are the fields that do not hide their texts. These are what a program is made of: names of tasks, schedules and queues, and
// what triggers say; and sentences that the scheduler has written.
var shown = map[string]mark{
	"Spec.Task": shows, "Spec.Queue": shows, "Spec.Labels": shows, "Spec.Uses": shows, "Spec.Zone": shows,
	"Pair.Key": shows, "Schedule.Input": words, "Canary.Input": words,
	"Enqueue.Specs": specs, "AddSteps.Specs": specs,

	"Schedule.ID": shows, "Schedule.App": shows, "Schedule.Succeeded": shows,
	"Trigger.Expr": shows, "Trigger.Zone": shows, "Trigger.HashKey": shows, "Trigger.After": shows, "Trigger.Name": shows, "Trigger.Params": shows,
	"Exclusion.Expr": shows, "Exclusion.Calendar": shows, "Exclusion.ICS": dates, "Calendar.Name": shows,
	"PauseSchedule.ID": shows, "DeleteSchedule.ID": shows, "DeleteSchedule.App": shows, "EndCanary.Schedule": shows,
	"TickCommand.Schedule": shows, "TickCommand.Reason": shows, "DecidedSpan.Reason": shows, "Tick.Reason": shows,
	"StartCommand.Schedule": shows, "RunNow.Schedule": shows, "Backfill.Schedule": shows, "RearmTick.Schedule": shows, "Prune.Schedules": shows,
	"RunMore.Schedule": shows, "EndLease.Reason": shows, "Signal.Name": shows, // a step waits for a signal by the name of its task

	"Queue.Name": tails, "Queue.Routing": shows, "Queue.App": shows, "Rated.Key": tails, "Unique.Key": tails,
	"OpenSession.Tasks": shows, "OpenSession.Asks": shows, "OpenSession.Uses": shows, "OpenSession.App": shows,
	"OpenSession.Labels": shows, "OpenSession.Resources": shows,
	"Session.Tasks": shows, "Session.App": shows, "Session.Labels": shows, "Session.Resources": shows,
}

func newVeil() *veil {
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // it never fails
	return &veil{secret: secret, marks: make(map[reflect.Type][]mark)}
}

// cover hides what a record, or a batch, has. record is a pointer to it.
func (v *veil) cover(record any) { v.walk(reflect.ValueOf(record).Elem(), hides) }

func (v *veil) walk(x reflect.Value, m mark) {
	switch x.Kind() {
	case reflect.String:
		x.SetString(v.text(x.String(), m))
	case reflect.Pointer:
		if x.IsNil() {
			return
		}
		if spec, is := x.Interface().(*store.Spec); is { // it may be shared, and knows how it was encoded
			x.Set(reflect.ValueOf(v.spec(spec)))
			return
		}
		v.walk(x.Elem(), m)
	case reflect.Slice:
		v.slice(x, m)
	case reflect.Struct:
		for i, m := range v.fields(x.Type()) {
			if f := x.Field(i); m != shows && f.CanSet() {
				v.walk(f, m)
			}
		}
	default: // numbers and IDs tell nothing
	}
}

func (v *veil) slice(x reflect.Value, m mark) {
	switch {
	case x.Type().Elem().Kind() != reflect.Uint8:
		for i := range x.Len() {
			v.walk(x.Index(i), m)
		}
	case m == specs:
		if spec, err := v.known.Intern(x.Bytes()); err == nil { // else it is refused when it is applied, as it was
			x.SetBytes(v.spec(spec).Encode())
		}
	case m == words && x.Len() > 0:
		x.SetBytes(strconv.AppendQuote(nil, v.hide(string(x.Bytes()))))
	case m == dates:
		x.SetBytes(onlyDates(x.Bytes()))
	default:
		x.SetZero()
	}
}

// fields returns what is done with the fields of a struct.
func (v *veil) fields(t reflect.Type) []mark {
	marks, known := v.marks[t]
	if !known {
		for f := range t.Fields() {
			marks = append(marks, shown[t.Name()+"."+f.Name])
		}
		v.marks[t] = marks
	}
	return marks
}

func (v *veil) spec(s *store.Spec) *store.Spec {
	s = s.Copy()
	v.walk(reflect.ValueOf(s).Elem(), hides)
	return s
}

func (v *veil) text(s string, m mark) string {
	if m != tails {
		return v.hide(s)
	}
	first, rest, composed := strings.Cut(s, "\x00")
	if calls, is := strings.CutPrefix(first, "\x01"); is { // of a tenant, see [store.Rated]
		first = "\x01" + v.hide(calls)
	}
	if !composed {
		return first
	}
	parts := strings.Split(rest, "\x00")
	for i := range parts {
		parts[i] = v.hide(parts[i])
	}
	return first + "\x00" + strings.Join(parts, "\x00")
}

// letters make words that are no numbers, so that errors which differ have different causes.
const letters = "ghijklmnopqrstuv"

// hide returns the word that stands for a text.
func (v *veil) hide(s string) string {
	if s == "" || s == store.AnyTenant || s == store.Locks { // these mean something to the state
		return s
	}
	h := hmac.New(sha256.New, v.secret)
	_, _ = h.Write([]byte(s)) // it never fails
	word := make([]byte, 0, 16)
	for _, b := range h.Sum(nil)[:8] {
		word = append(word, letters[b>>4], letters[b&15])
	}
	return string(word)
}

// dated are the properties of an iCalendar file that say when.
var dated = map[string]bool{
	"BEGIN": true, "END": true, "DTSTART": true, "DTEND": true, "DURATION": true, "RRULE": true, "RDATE": true, "EXDATE": true,
	"STATUS": true, "TRANSP": true, "TZID": true, "TZOFFSETFROM": true, "TZOFFSETTO": true,
}

// onlyDates leaves out the lines of an iCalendar file that do not say when.
func onlyDates(file []byte) (kept []byte) {
	keeps := false
	for line := range bytes.Lines(file) {
		if line[0] != ' ' && line[0] != '\t' { // else it goes on with the line before
			end := bytes.IndexAny(line, ":;")
			keeps = end > 0 && dated[strings.ToUpper(string(line[:end]))]
		}
		if keeps {
			kept = append(kept, line...)
		}
	}
	return kept
}
