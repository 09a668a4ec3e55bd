package store

import (
	"encoding/binary"
	"errors"
	"iter"
)

// EventRecord is the form in which an [Event] is stored on disk.
type EventRecord struct {
	Index   uint64 // log index
	Wall    int64  // ns, the entry's timestamp
	Kind    EventKind
	Outcome Outcome
	State   RunState // run events: after the event

	Run      RunID  // run events
	Task     string // run events
	Attempt  uint32 // run events
	Fence    uint64 // run events
	Schedule string // events of schedules, their ticks and their runs
	Tick     TickOutcome
	Nominal  int64  // tick events: ns on the trigger's clock, of the first tick
	Session  uint64 // session and lease events
	Queue    string // queue events
	Calendar string // calendar events
	Change   Change // EventChanged
}

// journalVersion is the format version and first byte of encoded events.
const journalVersion = 1

func packEvents(wall int64, events []Event) []byte {
	b := make([]byte, 0, 16+len(events)*32)
	b = append(b, journalVersion)
	b = binary.AppendVarint(b, wall)
	task := "" // a repeated task name is omitted
	for i := range events {
		e := &events[i]
		b = append(b, byte(e.Kind), byte(e.Outcome))
		switch {
		case e.Run != nil:
			b = append(b, byte(e.Run.State))
			b = append(b, e.Run.ID[:]...)
			b = binary.AppendUvarint(b, uint64(e.Run.Attempt))
			b = binary.AppendUvarint(b, e.Fence)
			b = binary.AppendUvarint(b, e.Session)
			schedule := ""
			if e.Run.More != nil {
				schedule = e.Run.More.Schedule
			}
			b = appendText(b, schedule)
			if e.Run.Spec.Task == task {
				b = append(b, 0)
			} else {
				task = e.Run.Spec.Task
				b = appendText(b, task)
			}
		case e.Tick != nil:
			b = appendText(b, e.Schedule.ID)
			b = append(b, byte(e.Tick.Outcome))
			b = binary.AppendVarint(b, e.Tick.From)
		case e.Schedule != nil:
			b = appendText(b, e.Schedule.ID)
		case e.Queue != nil:
			b = appendText(b, e.Queue.Name)
		case e.Calendar != nil:
			b = appendText(b, e.Calendar.Name)
		case e.Change != nil:
			row, _ := e.Change.MarshalMsg(nil) // encoding cannot fail
			b = appendText(b, string(row))
		default:
			b = binary.AppendUvarint(b, e.Session)
		}
	}
	return b
}

func appendText(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

// ErrJournal is yielded by [UnpackEvents] for a row that is corrupt or from a newer build.
var ErrJournal = errors.New("cannot decode stored events")

// UnpackEvents decodes the stored events of one log entry, in order. For corrupt
// data it yields the readable prefix, then [ErrJournal].
func UnpackEvents(row PackedEvents) iter.Seq2[EventRecord, error] {
	return func(yield func(EventRecord, error) bool) {
		d := storedEventDecoder{b: row.Data}
		if d.byte() != journalVersion {
			yield(EventRecord{}, ErrJournal)
			return
		}

		wall := d.varint()
		for len(d.b) > 0 && !d.malformed {
			e := EventRecord{Index: row.Index, Wall: wall}
			d.event(&e)
			if !d.malformed && !yield(e, nil) {
				return
			}
		}
		if d.malformed {
			yield(EventRecord{}, ErrJournal)
		}
	}
}

type storedEventDecoder struct {
	b         []byte
	malformed bool
	task      string // the previous run's task
}

func (d *storedEventDecoder) event(e *EventRecord) {
	e.Kind, e.Outcome = EventKind(d.byte()), Outcome(d.byte())
	switch e.Kind {
	case EventEnqueued, EventLeased, EventRescheduled, EventFinished, EventCheckpointed,
		EventYielded, EventResuming, EventResumed, EventSteps, EventRunPaused, EventRunResumed:
		e.State = RunState(d.byte())
		copy(e.Run[:], d.take(len(e.Run)))
		e.Attempt = uint32(d.uvarint())
		e.Fence = d.uvarint()
		e.Session = d.uvarint()
		e.Schedule = d.text()
		if task := d.text(); task != "" {
			d.task = task
		}
		e.Task = d.task
	case EventTick:
		e.Schedule = d.text()
		e.Tick = TickOutcome(d.byte())
		e.Nominal = d.varint()
	case EventScheduleSet, EventScheduleGone:
		e.Schedule = d.text()
	case EventQueueSet, EventTenantSet:
		e.Queue = d.text()
	case EventCalendarSet:
		e.Calendar = d.text()
	case EventChanged:
		if _, err := e.Change.UnmarshalMsg([]byte(d.text())); err != nil {
			d.malformed = true
		}
	case EventSessionOpened, EventSessionEnded, EventPruned, EventClusterSet:
		e.Session = d.uvarint()
	default:
		d.malformed = true
	}
}

func (d *storedEventDecoder) take(n int) []byte {
	if n < 0 || n > len(d.b) {
		d.malformed, d.b = true, nil
		return nil
	}
	taken := d.b[:n]
	d.b = d.b[n:]
	return taken
}

func (d *storedEventDecoder) byte() byte {
	if b := d.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *storedEventDecoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 {
		d.malformed, d.b = true, nil
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *storedEventDecoder) varint() int64 {
	v, n := binary.Varint(d.b)
	if n <= 0 {
		d.malformed, d.b = true, nil
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *storedEventDecoder) text() string {
	n := d.uvarint()
	if n > uint64(len(d.b)) {
		d.malformed, d.b = true, nil
		return ""
	}
	return string(d.take(int(n)))
}
