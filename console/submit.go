package console

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/escapement-go/scheduler"
)

// target says what the run will be.
func (in *submitOne) target(a *api, _ *request) (Target, error) {
	in.Body.settle(a)
	return in.Body.about(), nil
}

// settle adds what the task says for all of its runs.
func (s *submission) settle(a *api) {
	task, defaults := behind.Task(a.s, first(s.Task, s.Name))
	s.of = task.(scheduler.Task[json.RawMessage, json.RawMessage])
	if defaults != nil {
		s.Queue, s.Tenant = first(s.Queue, defaults.Queue), first(s.Tenant, defaults.Tenant)
	}
}

func (s *submission) about() Target {
	return Target{Task: first(s.Task, s.Name), Queue: first(s.Queue, scheduler.DefaultQueue), Tenant: s.Tenant}
}

func first(a, b string) string {
	if a != "" {
		return a
	}
	return b
}

// submit asks for one run. The client chooses the run's ID, as a header that many HTTP clients send by themselves when
// they repeat a call, or as a field. So the second call finds the run of the first one, and nothing else has to be kept.
func (a *api) submit(q *request, in submitOne) (Run, error) {
	if in.Body.ID.IsZero() {
		id, err := q.key()
		if err != nil {
			return Run{}, err
		}
		in.Body.ID = id
	}
	call, err := in.Body.call(q.scope)
	if err != nil {
		return Run{}, err
	}
	id, err := a.s.Enqueue(q.ctx(), call)
	return a.enqueued(q, in.Body.ID, id, in.Body.asked, err)
}

// asked reports whether a run is the one that this submission asks for.
func (s *submission) asked(r *scheduler.Run) bool {
	return r.Task == s.about().Task && sameJSON(r.Input, firstJSON(s.Input, s.Payload))
}

// enqueued answers with the run that was asked for under a key, or with what was wrong. The key may be known already: same reports whether the
// run was made by the same call.
func (a *api) enqueued(q *request, key, id scheduler.RunID, same func(*scheduler.Run) bool, err error) (Run, error) {
	switch {
	case errors.Is(err, scheduler.ErrOutcomeUnknown):
		p := problemOf(err)
		p.Run = &id
		return Run{}, p
	case isIDConflict(err):
		return a.repeated(q, key, same)
	case err != nil:
		return Run{}, err
	}
	q.status, q.location = http.StatusCreated, "runs/"+id.String()
	return a.reread(q, id, nil)
}

// key returns the ID of what a call makes: its Idempotency-Key, or else a new one.
func (q *request) key() (scheduler.RunID, error) {
	key := q.http.Header.Get("Idempotency-Key")
	if key == "" {
		return scheduler.NewRunID(), nil
	}
	id, err := scheduler.ParseRunID(key)
	if err != nil {
		return id, invalid("read the header Idempotency-Key: it has to be a UUID of version 7: %w", err)
	}
	if age := time.Since(id.Time()); age > 24*time.Hour {
		return id, invalid("the Idempotency-Key is %v old: after a day it is not certain that it is still known", age.Round(time.Hour))
	}
	return id, nil
}

// repeated answers a call whose run exists already.
func (a *api) repeated(q *request, key scheduler.RunID, same func(*scheduler.Run) bool) (Run, error) {
	r, err := a.s.Get(q.ctx(), key)
	if err != nil {
		return Run{}, err
	}
	if !same(&r) || !q.scope.sees(r.Tenant, r.Queue) {
		return Run{}, errKeyUsed
	}
	return a.whole(q, r), nil
}

// errKeyUsed refuses a call that has the key of another one.
var errKeyUsed = &Problem{
	Type: problemType + "conflict", Title: "The ID belongs to another call", Status: http.StatusUnprocessableEntity,
	Detail: "the Idempotency-Key was used for another call: each call needs one of its own",
}

func sameJSON(a, b json.RawMessage) bool {
	var x, y bytes.Buffer
	return json.Compact(&x, a) == nil && json.Compact(&y, b) == nil && bytes.Equal(x.Bytes(), y.Bytes())
}

// submitMany asks for many runs, all or none.
func (a *api) submitMany(q *request, in submitMany) (Runs, error) {
	keyed := q.http.Header.Get("Idempotency-Key") != ""
	key, err := q.key()
	if err != nil {
		return Runs{}, err
	}

	calls := make([]scheduler.Call, len(in.Body.Runs))
	for i := range in.Body.Runs {
		s := &in.Body.Runs[i]
		s.settle(a)
		if keyed && s.ID.IsZero() {
			s.ID = batchRunID(key, i)
		}

		if err := q.authorize(Enqueue, s.about()); err != nil {
			return Runs{}, err
		}
		call, err := s.call(q.scope)
		if err != nil {
			return Runs{}, fmt.Errorf("run %d: %w", i, err)
		}
		calls[i] = call
	}

	ids, err := a.s.EnqueueMany(q.ctx(), calls)
	if keyed && isIDConflict(err) {
		return a.repeatedBatch(q, in.Body.Runs)
	}
	if err != nil {
		return Runs{}, err
	}

	q.status = http.StatusCreated
	out := Runs{Runs: make([]Run, 0, len(ids))}
	for _, id := range ids {
		r, err := a.reread(q, id, nil)
		if err != nil {
			return Runs{}, err
		}
		out.Runs = append(out.Runs, r)
	}
	return out, nil
}

// batchRunID derives the ID of a batch's i-th run from its idempotency key. The
// IDs keep the key's timestamp and sort in batch order.
func batchRunID(key scheduler.RunID, i int) scheduler.RunID {
	id, sum := key, sha256.Sum256(key[:])
	binary.BigEndian.PutUint64(id[8:], binary.BigEndian.Uint64(sum[:])>>3+uint64(i))
	id[8] |= 0x80 // UUID variant
	return id
}

// repeatedBatch returns the runs that an earlier, identical request enqueued.
func (a *api) repeatedBatch(q *request, batch []submission) (out Runs, err error) {
	for i := range batch {
		r, err := a.repeated(q, batch[i].ID, batch[i].asked)
		if errors.Is(err, scheduler.ErrNotFound) {
			err = errKeyUsed
		}
		if err != nil {
			return Runs{}, err
		}
		out.Runs = append(out.Runs, r)
	}
	return out, nil
}

// isIDConflict reports whether an enqueue failed because its run ID is taken.
func isIDConflict(err error) bool {
	return errors.Is(err, scheduler.ErrConflict) && !errors.As(err, new(*scheduler.UniqueError))
}

// again asks for a new run that does what another one did, with its input and options.
func (a *api) again(q *request, in runPath) (Run, error) {
	id, err := q.key()
	if err != nil {
		return Run{}, err
	}
	made, err := a.s.RunAgain(q.ctx(), in.ID, scheduler.WithID(id))
	return a.enqueued(q, id, made, (&submission{Task: in.run.Task, Input: in.run.Input}).asked, err)
}

// call makes the call that a submission describes.
func (s *submission) call(scope Scope) (scheduler.Call, error) {
	on := s.about()
	if !scope.sees(on.Tenant, on.Queue) {
		return scheduler.Call{}, fmt.Errorf("%w: tenant %q and queue %q are not yours", errForbidden, on.Tenant, on.Queue)
	}
	if on.Task == scheduler.StepsTask { // its steps may be out of scope
		return scheduler.Call{}, invalid("runs of %s come from schedules that have steps", on.Task)
	}
	opts, err := s.options()
	if err != nil {
		return scheduler.Call{}, err
	}
	return s.of.With(firstJSON(s.Input, s.Payload), opts...), nil
}

func firstJSON(a, b json.RawMessage) json.RawMessage {
	switch {
	case a != nil:
		return a
	case b != nil:
		return b
	}
	return json.RawMessage("null")
}

func (s *submission) options() (opts []scheduler.RunOption, err error) {
	for _, d := range []struct {
		field, text string
		option      func(time.Duration) scheduler.RunOption
	}{
		{"in", s.In, scheduler.In},
		{"timeout", s.Timeout, scheduler.Timeout},
		{"expire_after", s.ExpireIn, scheduler.ExpireAfter},
		{"unique_for", s.UniqueFor, scheduler.UniqueFor},
	} {
		if d.text == "" {
			continue
		}
		v, err := time.ParseDuration(d.text)
		if err != nil {
			return nil, invalid("read %s: %q is not a duration such as 90s or 1h30m", d.field, d.text)
		}
		opts = append(opts, d.option(v))
	}
	if s.Priority != "" {
		var class scheduler.PriorityClass
		if err := class.UnmarshalText([]byte(s.Priority)); err != nil {
			return nil, invalid("read priority: %w", err)
		}
		opts = append(opts, scheduler.Priority(class))
	}

	add := func(given bool, o scheduler.RunOption) {
		if given {
			opts = append(opts, o)
		}
	}
	add(!s.At.IsZero(), scheduler.At(s.At))
	add(s.Queue != "", scheduler.InQueue(s.Queue))
	add(s.Tenant != "", scheduler.ForTenant(s.Tenant))
	add(s.Attempts > 0, scheduler.Retry(scheduler.Backoff{Attempts: uint32(s.Attempts)}))
	add(s.Unique != "", scheduler.Unique(s.Unique))
	add(!s.ID.IsZero(), scheduler.WithID(s.ID))
	for key, value := range s.Meta {
		opts = append(opts, scheduler.Meta(key, value))
	}
	return opts, nil
}
