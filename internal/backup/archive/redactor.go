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

// A redactor removes personal data, such as tenant names, inputs and results, from
// records and commands. It redacts every field not listed in fieldRules, so new
// fields are private by default.
//
// Strings become pseudonyms that are consistent within one recording, so keys and
// tenants lead to the same decisions. The HMAC secret is discarded, which prevents
// dictionary attacks.
type redactor struct {
	secret []byte
	rules  map[reflect.Type][]redactionRule // by struct type and field index
	known  store.Specs
}

type redactionRule byte

const (
	redactField redactionRule = iota // pseudonymize strings and drop bytes
	keepField                        // including nested values
	hashBytes                        // pseudonymize bytes too, since a changed input is a new schedule version
	keepPrefix                       // keep the queue or task name before the first NUL
	redactSpecs                      // decode, redact and re-encode
	keepDates                        // keep only the times of an iCalendar file
)

// fieldRules lists the fields that are not fully redacted, such as task and queue
// names, trigger definitions, and messages written by the scheduler.
var fieldRules = map[string]redactionRule{
	"Spec.Task": keepField, "Spec.Queue": keepField, "Spec.Labels": keepField, "Spec.Uses": keepField, "Spec.Zone": keepField,
	"Pair.Key": keepField, "Schedule.Input": hashBytes, "Canary.Input": hashBytes, "PrunedSchedule.Input": hashBytes, "StepChange.Input": hashBytes,
	"Queue.MaxUses": keepField, "Queue.MaxUsesPerRun": keepField,
	"IndependentRun.Task": keepField,
	"Reschedule.Queue":    keepField, "Enqueue.Specs": redactSpecs, "AddSteps.Specs": redactSpecs,

	"Schedule.ID": keepField, "Schedule.App": keepField, "Schedule.Succeeded": keepField, "ScheduleGuard.ID": keepField,
	"Trigger.Expr": keepField, "Trigger.Zone": keepField, "Trigger.HashKey": keepField, "Trigger.After": keepField, "Trigger.Name": keepField, "Trigger.Params": keepField,
	"Exclusion.Expr": keepField, "Exclusion.Calendar": keepField, "Exclusion.ICS": keepDates, "Calendar.Name": keepField,
	"PauseSchedule.ID": keepField, "DeleteSchedule.ID": keepField, "UndoSchedule.ID": keepField, "DeleteSchedule.App": keepField, "EndCanary.Schedule": keepField,
	"TickCommand.Schedule": keepField, "TickCommand.Reason": keepField, "DecidedSpan.Reason": keepField, "Tick.Reason": keepField,
	"StartCommand.Schedule": keepField, "RunNow.Schedule": keepField, "Backfill.Schedule": keepField, "RearmTick.Schedule": keepField, "Prune.Schedules": keepField,
	"ErasedVersions.Schedule": keepField, "RunMore.InputSchedule": keepField, "NewRun.InputSchedule": keepField, "RunTick.Zone": keepField,
	"RunMore.Schedule": keepField, "EndLease.Reason": keepField, "Signal.Name": keepField, // must match the waiting step's task name

	"Queue.Name": keepPrefix, "Queue.Routing": keepField, "Queue.App": keepField, "Rated.Key": keepPrefix, "Unique.Key": keepPrefix,
	"OpenSession.Tasks": keepField, "OpenSession.Asks": keepField, "OpenSession.Uses": keepField, "OpenSession.App": keepField,
	"TaskDefaults.Task": keepField, "TaskVersion.App": keepField, "TaskCrashes.Task": keepField, "TaskCrashes.Queue": keepField,
	"Quarantine.Task": keepField, "ProcessExit.Task": keepField, "ProcessExit.Queue": keepField, "KeptResultNotice.Task": keepField,
	"SessionUpdate.Tasks": keepField, "SessionUpdate.Asks": keepField, "SessionUpdate.Uses": keepField,
	"LastHandler.Peers": keepField, "Spec.AssumedEntries": keepField, "Spec.Caller": keepField, "TaskVersions.Varying": keepField,
	"TaskVersions.Unconfirmed": keepField, "SettleVarying.Task": keepField, "SettleVarying.Confirmed": keepField, "SettleVarying.Withdrawn": keepField,
	"SettleVarying.Ended": keepField, "PlacementMarks.Omitted": keepField, "PlacementMark.Option": keepField, "PlacementValue.Labels": keepField,
	"OpenSession.Labels": keepField, "OpenSession.Resources": keepField,
	"Session.Tasks": keepField, "Session.App": keepField, "Session.Labels": keepField, "Session.Resources": keepField,
}

func newRedactor() *redactor {
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // it never fails
	return &redactor{secret: secret, rules: make(map[reflect.Type][]redactionRule)}
}

// redact removes personal data in place from the record or commands pointed to.
func (rd *redactor) redact(record any) { rd.walk(reflect.ValueOf(record).Elem(), redactField) }

func (rd *redactor) walk(x reflect.Value, rule redactionRule) {
	switch x.Kind() {
	case reflect.String:
		x.SetString(rd.redactString(x.String(), rule))
	case reflect.Pointer:
		if x.IsNil() {
			return
		}
		if spec, ok := x.Interface().(*store.Spec); ok { // specs are shared and cache their encoding
			x.Set(reflect.ValueOf(rd.spec(spec)))
			return
		}
		rd.walk(x.Elem(), rule)
	case reflect.Slice:
		rd.redactSlice(x, rule)
	case reflect.Struct:
		for i, rule := range rd.rulesFor(x.Type()) {
			if f := x.Field(i); rule != keepField && f.CanSet() {
				rd.walk(f, rule)
			}
		}
	default: // numbers and IDs are not personal
	}
}

func (rd *redactor) redactSlice(x reflect.Value, rule redactionRule) {
	switch {
	case x.Type().Elem().Kind() != reflect.Uint8:
		for i := range x.Len() {
			rd.walk(x.Index(i), rule)
		}
	case rule == redactSpecs:
		if spec, err := rd.known.Intern(x.Bytes()); err == nil { // an invalid spec must stay invalid
			x.SetBytes(rd.spec(spec).Encode())
		}
	case rule == hashBytes && x.Len() > 0:
		x.SetBytes(strconv.AppendQuote(nil, rd.pseudonym(string(x.Bytes()))))
	case rule == keepDates:
		x.SetBytes(stripCalendar(x.Bytes()))
	default:
		x.SetZero()
	}
}

func (rd *redactor) rulesFor(t reflect.Type) []redactionRule {
	rules, known := rd.rules[t]
	if !known {
		for f := range t.Fields() {
			rules = append(rules, fieldRules[t.Name()+"."+f.Name])
		}
		rd.rules[t] = rules
	}
	return rules
}

func (rd *redactor) spec(s *store.Spec) *store.Spec {
	s = s.Copy()
	rd.walk(reflect.ValueOf(s).Elem(), redactField)
	return s
}

func (rd *redactor) redactString(s string, rule redactionRule) string {
	if rule != keepPrefix {
		return rd.pseudonym(s)
	}
	first, rest, composed := strings.Cut(s, "\x00")
	if tenant, ok := strings.CutPrefix(first, "\x01"); ok { // a tenant name; see [store.Rated]
		first = "\x01" + rd.pseudonym(tenant)
	}
	if !composed {
		return first
	}
	parts := strings.Split(rest, "\x00")
	for i := range parts {
		parts[i] = rd.pseudonym(parts[i])
	}
	return first + "\x00" + strings.Join(parts, "\x00")
}

// pseudonymAlphabet has no hex digits. Errors are grouped by message with hex digits
// ignored, so hex pseudonyms would put different errors in the same group.
const pseudonymAlphabet = "ghijklmnopqrstuv"

func (rd *redactor) pseudonym(s string) string {
	if s == "" || s == store.AnyTenant || s == store.Locks { // reserved names
		return s
	}
	h := hmac.New(sha256.New, rd.secret)
	_, _ = h.Write([]byte(s)) // it never fails
	word := make([]byte, 0, 16)
	for _, b := range h.Sum(nil)[:8] {
		word = append(word, pseudonymAlphabet[b>>4], pseudonymAlphabet[b&15])
	}
	return string(word)
}

var timeProperties = map[string]bool{
	"BEGIN": true, "END": true, "DTSTART": true, "DTEND": true, "DURATION": true, "RRULE": true, "RDATE": true, "EXDATE": true,
	"STATUS": true, "TRANSP": true, "TZID": true, "TZOFFSETFROM": true, "TZOFFSETTO": true,
}

// importedHeader is the prefix of iCalendar files written by package icalendar. It
// must survive redaction, or the file's VTIMEZONE components would be ignored.
const importedHeader = "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:escapement\n"

// stripCalendar strips an iCalendar file down to the properties that affect timing.
func stripCalendar(file []byte) (kept []byte) {
	if body, ok := bytes.CutPrefix(file, []byte(importedHeader)); ok {
		kept, file = []byte(importedHeader), body
	}
	keepLine := false
	for line := range bytes.Lines(file) {
		if line[0] != ' ' && line[0] != '\t' { // otherwise it is a continuation line
			end := bytes.IndexAny(line, ":;")
			keepLine = end > 0 && timeProperties[strings.ToUpper(string(line[:end]))]
		}
		if keepLine {
			kept = append(kept, line...)
		}
	}
	return kept
}
