package runlog

import (
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/store"
)

const maxDiffLines = 20

// A Diff finds the lines of a log that a baseline log lacks, in any position.
type Diff struct {
	New     []string // the first and last of them, in order
	Omitted int      // the number of other new lines

	baseline map[string]bool      // by stableText
	patterns map[store.Cause]bool // of the new lines
}

// NewDiff returns a Diff with an empty baseline. Blank lines are never new.
func NewDiff() *Diff {
	return &Diff{baseline: map[string]bool{"": true}, patterns: make(map[store.Cause]bool)}
}

// AddBaseline adds a line of the baseline. Add all of them before calling [Diff.Add].
func (d *Diff) AddBaseline(line string) { d.baseline[stableText(line)] = true }

// Add compares the log's next line with the baseline.
func (d *Diff) Add(line string) {
	text := stableText(line)
	if d.baseline[text] {
		return
	}

	// A progress line for each item would crowd out the cause.
	pattern := store.CauseOf("", text)
	if d.patterns[pattern] {
		d.Omitted++
		return
	}
	d.patterns[pattern] = true

	if len(d.New) == maxDiffLines {
		d.New = slices.Delete(d.New, maxDiffLines/2, maxDiffLines/2+1)
		d.Omitted++
	}
	d.New = append(d.New, line)
}

var calendarWords = strings.Fields("Mon Tue Wed Thu Fri Sat Sun Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec")

// stableText replaces the words of a line that differ between any two runs: dates, times,
// durations and IDs. It keeps numbers of up to three digits, such as status codes.
func stableText(line string) string {
	words := strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" \t\r\n=\"[]()", r) })
	inDate := false // the previous word was a weekday or month
	for i, word := range words {
		word = strings.TrimRight(word, ".,:;")
		digits := 0
		for _, r := range word {
			if '0' <= r && r <= '9' {
				digits++
			}
		}
		isDay := inDate && digits > 0
		inDate = slices.Contains(calendarWords, word)
		if inDate || isDay || digits > 3 || digits > 0 && isDuration(word) {
			words[i] = "#"
		}
	}
	return strings.Join(words, " ")
}

func isDuration(word string) bool {
	_, err := time.ParseDuration(word)
	return err == nil && word != "0"
}
