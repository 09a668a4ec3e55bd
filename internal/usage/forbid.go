package usage

import (
	"errors"
	"fmt"
	"os"
)

// EffectsVariable names an existing file that collects the warnings under [RuleEffect]. It lets
// tests see those of child processes, and of programs that discard their logs.
const EffectsVariable = "TEST_ESCAPEMENT_EFFECTS_FILE"

// ForbidEffects is for the TestMain of guides and examples, whose code readers copy. The
// returned check fails if this process or a child has since warned under [RuleEffect].
// Call it once.
func ForbidEffects() (check func() error) {
	if os.Getenv(EffectsVariable) != "" { // a parent process checks
		return func() error { return nil }
	}
	f, err := os.CreateTemp("", "effects")
	if err == nil {
		err = errors.Join(f.Close(), os.Setenv(EffectsVariable, f.Name()))
	}
	if err != nil {
		return func() error { return err }
	}

	return func() error {
		warnings, err := os.ReadFile(f.Name())
		if len(warnings) > 0 {
			err = fmt.Errorf("guides or examples caused warnings:\n%s", warnings)
		}
		return errors.Join(err, os.Remove(f.Name()))
	}
}

// collect appends w to the file of [EffectsVariable], if any.
func (w Warning) collect() {
	path := os.Getenv(EffectsVariable)
	if path == "" || w.Rule != RuleEffect {
		return
	}
	if f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0); err == nil {
		_, _ = f.WriteString(w.Text + "\n") // a warning never fails its call
		_ = f.Close()
	}
}
