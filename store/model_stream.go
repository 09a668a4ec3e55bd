package store

// Limits of a run's streams. All replicas must agree on them.
const (
	MaxStreams     = 32       // per run
	MaxStreamBytes = 32 << 20 // of all items of a run; see [StreamItem.Size]

	streamPageBytes = 16 << 10 // size at which [Stream].Tail becomes a page
)

// StreamsSpace is the [Record] namespace of the [Streams] of unfinished runs. The
// record's key is the run's ID.
const StreamsSpace = "\x01streams"

// StreamPageTask is the [Spec].Task of the history rows that hold the pages of a [Stream].
// It has a control character, so it is not a valid task name.
const StreamPageTask = "\x01stream-page"

// IsStreamPage reports whether rows with this spec are stream pages rather than runs. Pages
// are excluded from queries, from run counts and from limits on the number of runs.
func (s *Spec) IsStreamPage() bool { return s.Task == StreamPageTask }

// Streams holds the streams that a run owns, and the progress of its own handler's appends.
// Only a run that is not a step owns streams, to which its steps append too.
//
// While the run is unfinished, the value is kept apart from it, so that an append neither
// rewrites the run nor wakes the dispatcher. It then moves to [RunMore].Streams.
type Streams struct {
	List  []Stream `msg:"l,omitempty"` // in order of creation
	Bytes int64    `msg:"b,omitempty"` // see [MaxStreamBytes]

	// Fence and Seq identify the handler's last [Append], so that a duplicate is ignored.
	Fence uint64 `msg:"g,omitempty"`
	Seq   uint64 `msg:"q,omitempty"`

	// Position is the number of appends that a replay of the handler skips. Epoch is the
	// [Run.StreamEpoch] of the attempt that stored it.
	Position uint64 `msg:"p,omitempty"`
	Epoch    uint32 `msg:"e,omitempty"`

	// Attempt is the attempt that made the first of those appends. Replays label their
	// items with it, so that a reader sees a new number only if the output starts over.
	Attempt uint32 `msg:"a,omitempty"`

	// The following fields require format level 4.

	Digests *AppendDigests `msg:"d,omitempty"` // of the appends that Position counts

	// Checkpoint holds, for each of the owner's streams, the offset up to which the run's
	// checkpoint covers its items. It is immutable. Uncovered has a bit for each stream to
	// which the attempt has appended since.
	Checkpoint []uint32 `msg:"c,omitempty"`
	Uncovered  uint32   `msg:"u,omitempty"`
}

// AppendDigests lets the retry of a workflow check that the appends that it skips equal
// those of the earlier attempt. Only workers interpret it. It is immutable.
type AppendDigests struct {
	Sums []uint64 `msg:"s,omitempty"`
	Key  []byte   `msg:"k,omitempty"` // encoded by the codec; empty without one
}

// A Stream is an append-only list of items, numbered from 0.
//
// The newest items are in Tail. Older ones are in pages, which are stored like finished
// steps of the run, so that retention, deletion and backups cover them; see [Spec.IsStreamPage].
type Stream struct {
	Name   string   `msg:"n"`
	Since  uint64   `msg:"i,omitempty"` // log index of the first item, which makes the IDs of pages unique
	Length uint32   `msg:"#,omitempty"` // number of items
	Pages  []uint32 `msg:"p,omitempty"` // for each page, the offset after its last item
	Tail   []byte   `msg:"t,omitempty"` // encoded items; see [StreamCursor]
	Source []byte   `msg:"s,omitempty"` // the last source in Tail
}

// AppendItems is the command that appends to streams for the attempts of one worker. The
// elements are applied independently, and Result.Each holds their codes: [CodeStale] for
// a lease that has ended, and [CodeFull] at a limit. Result.Runs holds the runs whose streams
// have grown. The command is idempotent, and requires format level 3.
type AppendItems struct {
	Session uint64   `msg:"s"`
	Appends []Append `msg:"a"`
}

// An Append holds consecutive items of one attempt, which are stored all or none.
type Append struct {
	Run      RunID        `msg:"i"`
	Fence    uint64       `msg:"g"`
	Seq      uint64       `msg:"q"`           // counts the attempt's appends, from 1
	Position uint64       `msg:"p,omitempty"` // the new [Streams].Position
	Items    []StreamItem `msg:"t,omitempty"`

	// The following fields require format level 4.

	Digests    *AppendDigests `msg:"d,omitempty"` // the new [Streams].Digests
	StartsOver bool           `msg:"o,omitempty"` // the attempt could not use its checkpoint
}

// A StreamItem is an item to append.
type StreamItem struct {
	Stream string `msg:"n"`
	Step   string `msg:"s,omitempty"` // the inline step that appends it, if any
	Value  []byte `msg:"v"`
}

// Size returns the bytes that the item counts against [MaxStreamBytes]. They include an
// allowance for its source.
func (i *StreamItem) Size() int { return len(i.Value) + 32 }
