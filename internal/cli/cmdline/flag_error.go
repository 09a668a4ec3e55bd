package cmdline

import (
	"errors"
	"fmt"
	"math"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagValues describes the valid values of pflag's types.
var flagValues = map[string]string{
	"bool":   "true or false",
	"uint":   wholeNumberUpTo(math.MaxUint),
	"uint8":  wholeNumberUpTo(math.MaxUint8),
	"uint32": wholeNumberUpTo(math.MaxUint32),
}

func wholeNumberUpTo(limit uint64) string { return fmt.Sprint("a whole number from 0 to ", limit) }

// explainFlagError replaces pflag's parse error with the flag's valid values.
func explainFlagError(_ *cobra.Command, err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok {
		return err
	}
	flag := invalid.GetFlag()
	if valid, ok := flagValues[flag.Value.Type()]; ok {
		return fmt.Errorf("--%s must be %s, got %q", flag.Name, valid, invalid.GetValue())
	}
	return err
}
