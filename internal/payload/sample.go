package payload

import (
	"sync/atomic"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/edition"
)

// A sample has the first values, and then one in every interval.
const (
	sampleFirst    = 100
	sampleInterval = 1000
)

var compareAll atomic.Bool

// CompareAll puts every later value in the sample. That applies to the whole process,
// because a call is encoded before it is passed to a scheduler.
func CompareAll() { compareAll.Store(true) }

var checkInputs atomic.Bool

// Follow makes [EncodeInput] examine every later value, if e refuses lossy inputs. Like
// [CompareAll], it applies to the whole process.
func Follow(e edition.Edition) {
	if e.Has(edition.LosslessInputs) {
		checkInputs.Store(true)
	}
}

// A sampler counts the values of one type, by a hash of their name.
type sampler [64]atomic.Uint64

// take counts a value, and reports whether it is in the sample.
func (s *sampler) take(name string) bool {
	if compareAll.Load() {
		return true
	}
	n := s[xxhash.Sum64String(name)%uint64(len(s))].Add(1)
	return n <= sampleFirst || n%sampleInterval == 0
}
