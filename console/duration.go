package console

import (
	"time"

	"github.com/escapement-go/scheduler/internal/textparse"
)

// parseDuration parses a duration in schedule file syntax. The caller checks its sign.
func parseDuration(name, text string) (time.Duration, error) {
	d, err := textparse.SignedDuration(text)
	if err != nil {
		return 0, invalid("%s: %v", name, err)
	}
	return d, nil
}
