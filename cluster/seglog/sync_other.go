//go:build !linux

package seglog

import (
	"errors"
	"os"
)

func syncData(f *os.File) error { return f.Sync() }

func (osFile) Allocate(_, _ int64) error { return errors.ErrUnsupported }
