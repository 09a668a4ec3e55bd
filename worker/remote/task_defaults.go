package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// declareInterval is how often a worker repeats a declaration that has to wait.
const declareInterval = 10 * time.Second

// encodeDefaults returns the value of OpenRequest.default_records.
func encodeDefaults(c *node.Config) ([]byte, error) {
	return store.EncodeCommand(store.Command{Kind: store.KindSetDefaults, Defaults: cmp.Or(c.SetDefaults(), new(store.SetDefaults))})
}

// decodeDefaults reverses [encodeDefaults]. Without records, the result is empty.
func decodeDefaults(records []byte) (*store.SetDefaults, error) {
	if len(records) == 0 {
		return new(store.SetDefaults), nil
	}
	entry, err := inputlimit.DecodeBatch(records)
	if err == nil && (len(entry.Commands) != 1 || entry.Commands[0].Defaults == nil) {
		err = errors.New("want exactly one command that sets defaults")
	}
	if err != nil {
		return nil, fmt.Errorf("decode task defaults: %w: %w", scheduler.ErrInvalid, err)
	}
	return entry.Commands[0].Defaults, nil
}

// registerDefaults stores the task defaults of each session that was opened before the
// cluster could store them, until ctx is done.
func (w *workerProcess) registerDefaults(ctx context.Context) {
	for id := w.lacksDefaults.Load(); id != 0 && clock.Sleep(ctx, declareInterval); id = w.lacksDefaults.Load() {
		records, _ := encodeDefaults(w.opts.WithInstalled()) // open has reported any error
		req := &pb.SetDefaultsRequest{Session: id, DefaultRecords: records}
		if _, err := w.client.nodes.invoke(ctx, callTimeout, pb.Declarations_SetDefaults_FullMethodName, req, new(pb.SetDefaultsResponse)); err == nil {
			w.lacksDefaults.CompareAndSwap(id, 0)
		}
	}
}

// warnOfMissingDefaults logs the tasks whose defaults the cluster cannot store yet.
func (w *workerProcess) warnOfMissingDefaults() {
	var tasks []string
	for _, d := range w.opts.SetDefaults().Tasks {
		if !d.Empty() || d.Objective != nil {
			tasks = append(tasks, d.Task)
		}
	}
	if len(tasks) > 0 {
		w.log.Warn("the cluster cannot store task defaults in full until all nodes are upgraded; runs enqueued by name, as over HTTP, may lack them meanwhile",
			keyWorker, w.name, keyTasks, tasks)
	}
}

type declarationsServer struct {
	pb.UnimplementedDeclarationsServer
	*service
}

func (s declarationsServer) SetDefaults(ctx context.Context, q *pb.SetDefaultsRequest) (*pb.SetDefaultsResponse, error) {
	ses, err := s.workerSession(ctx, q.Session)
	if err == nil {
		err = s.admitAs(ctx, Access{Method: "Open", Worker: ses.Node, Tasks: ses.Tasks})
	}
	var update *store.SessionUpdate
	if err == nil {
		update, err = readUpdate(q.DefaultRecords)
	}
	if err == nil && update != nil {
		ses.Tasks = update.Tasks
		err = s.admitAs(ctx, Access{Method: "Open", Worker: ses.Node, Tasks: ses.Tasks})
		err = cmp.Or(err, s.checkNameCounts(ctx, update.Tasks, update.Uses))
	}
	if err != nil {
		return nil, statusOf(err)
	}
	set, err := s.readDefaults(q.Defaults, q.DefaultRecords, q.Edition, ses.Tasks)
	if err == nil && update != nil {
		set = cmp.Or(set, new(store.SetDefaults))
		set.Update, set.Started = update, true
	}
	if err == nil && set != nil {
		ctx, cancel := context.WithTimeout(ctx, serverTimeout)
		defer cancel()
		set.Session = q.Session
		err = s.storeDefaults(ctx, &ses, set)
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return new(pb.SetDefaultsResponse), nil
}

// storeDefaults registers set. Unless set updates the session, it returns
// [store.ErrFormatLevel] while only a part can be stored, so that the worker calls again.
func (s *service) storeDefaults(ctx context.Context, ses *store.Session, set *store.SetDefaults) error {
	r := s.node.Replica
	storable := r.StorableDefaults(ctx, set)
	if set.Update != nil || storable == set {
		return r.SetDefaults(ctx, set)
	}

	// Write only what the session lacks, since the worker calls until the last gate opens.
	var lacks bool
	r.View(func(st *store.State) {
		lacks = slices.ContainsFunc(storable.Tasks, func(d store.TaskDefaults) bool {
			stored := st.SessionDefaults(ses, d.Task)
			return stored == nil || stored.Command == nil && d.Command != nil || stored.Handler == nil && d.Handler != nil
		})
	})
	if lacks {
		if err := r.SetDefaults(ctx, set); err != nil {
			return err
		}
	}
	return fmt.Errorf("describe commands and handlers: %w", store.ErrFormatLevel)
}

// readDefaults decodes and validates the defaults that a worker sends in either form. They
// must belong to the tasks that it handles. year is the edition of a worker without records,
// which may be newer than this node's release. It returns nil if there is nothing to store.
func (s *service) readDefaults(asJSON map[string]string, records []byte, year uint32, handled []string) (*store.SetDefaults, error) {
	sent, err := decodeDefaults(records)
	if err != nil {
		return nil, err
	}
	if year > math.MaxUint16 {
		return nil, fmt.Errorf("edition must be a year, got %d: %w", year, scheduler.ErrInvalid)
	}
	if len(records) == 0 {
		sent.Edition, sent.CountsCanceled = uint16(year), edition.Edition(year).Has(edition.CanceledHandlersCount)
	}

	set := &store.SetDefaults{Tasks: sent.Tasks, Edition: sent.Edition, CountsCanceled: sent.CountsCanceled}
	size := 0 // of the options so far, which can be far larger than their JSON
	for _, task := range slices.Sorted(maps.Keys(asJSON)) {
		opts, err := parseRunOptions(asJSON[task], runspec.OnTask)
		var d *store.TaskDefaults
		if err == nil {
			d, err = root.Defaults(task, opts)
		}
		if err != nil {
			return nil, fmt.Errorf("defaults of task %q: %w", task, err)
		}
		if d.Spec != nil {
			size += len(d.Spec.Encode())
		}
		if size > inputlimit.EntryBytes {
			return nil, fmt.Errorf("%w: task defaults exceed %d bytes", scheduler.ErrPayloadTooLarge, inputlimit.EntryBytes)
		}
		set.Tasks = append(set.Tasks, *d)
	}

	undefined := make(map[string]bool, len(handled))
	for _, task := range handled {
		undefined[task] = true
	}
	for i := range set.Tasks {
		d := &set.Tasks[i]
		if !undefined[d.Task] {
			return nil, fmt.Errorf("defaults of task %q: the worker does not handle it, or sent them twice: %w", d.Task, scheduler.ErrInvalid)
		}
		if err := checkDefaults(d, s.node.RemoteWorkers.MaxPayload()); err != nil {
			return nil, fmt.Errorf("defaults of task %q: %w", d.Task, err)
		}
		delete(undefined, d.Task)
	}
	if len(set.Tasks) == 0 && set.Edition == 0 {
		return nil, nil
	}
	return set, nil
}

func checkDefaults(d *store.TaskDefaults, maxPayload int) error {
	spec := runspec.TemplateOf(d).Spec
	if _, err := readSpecs([][]byte{spec.Encode()}); err != nil {
		return err
	}
	run := &store.NewRun{Key: spec.Key, Unique: d.Unique}
	if b := d.Debounce; b != nil && b.Key != "" {
		run.Debounce = b
	}

	switch {
	case spec.Task != d.Task, d.Clock > store.Wall, d.Due < 0, d.Debounce != nil && min(d.Debounce.Delay, d.Debounce.MaxDelay) < 0:
		return fmt.Errorf("malformed record: %w", scheduler.ErrInvalid)
	case runspec.BroadcastPolicy(spec) != "":
		return fmt.Errorf("broadcast is an option of a run, not a default: %w", scheduler.ErrInvalid)
	}
	return errors.Join(checkKeys(run), runspec.CheckObjective(d.Objective), runspec.CheckPayload(nil, d.Meta, maxPayload))
}
