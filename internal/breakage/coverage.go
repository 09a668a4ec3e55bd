package breakage

// What a check examines or skips. These are keys of its public result.
const (
	Runs        = "runs" // including steps
	Schedules   = "schedules"
	Workflows   = "workflows"
	Results     = "results"
	TypedErrors = "typed_errors"

	Checkpoints    = "checkpoints"
	FailedRuns     = "failed_runs"
	UnreadSignals  = "unread_signals"
	CustomDecoders = "fields_of_custom_decoders"
)

// Counts holds numbers of stored items by what they are. It has no zeros.
type Counts map[string]int

// Add counts n items.
func (c *Counts) Add(what string, n int) {
	if *c == nil {
		*c = make(Counts)
	}
	if n > 0 {
		(*c)[what] += n
	}
}

// Cover counts one item as examined or as skipped.
func (t *Tally) Cover(what string, examined bool) {
	if examined {
		t.Examined.Add(what, 1)
	} else {
		t.Skipped.Add(what, 1)
	}
}
