package seglog

import "github.com/escapement-go/scheduler/internal/storebridge"

var _ = storebridge.Register(&storebridge.LogOperations[Option]{
	Guard: func(verify func() error) Option { return func(s *settings) { s.verify = &verify } },
})

// A guardedDirectory changes nothing once verify fails, which means that another process
// owns the files. The log's caller cannot ensure that, because preallocation and Close write too.
type guardedDirectory struct {
	logDirectory
	verify func() error
}

func (d guardedDirectory) Create(name string) (fileHandle, error) {
	if err := d.verify(); err != nil {
		return nil, err
	}
	return d.guard(d.logDirectory.Create(name))
}

func (d guardedDirectory) Open(name string) (fileHandle, error) {
	return d.guard(d.logDirectory.Open(name))
}

func (d guardedDirectory) guard(f fileHandle, err error) (fileHandle, error) {
	if err != nil {
		return nil, err
	}
	return guardedFile{f, d.verify}, nil
}

func (d guardedDirectory) Rename(from, to string) error {
	if err := d.verify(); err != nil {
		return err
	}
	return d.logDirectory.Rename(from, to)
}

func (d guardedDirectory) Remove(name string) error {
	if err := d.verify(); err != nil {
		return err
	}
	return d.logDirectory.Remove(name)
}

type guardedFile struct {
	fileHandle
	verify func() error
}

func (f guardedFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.verify(); err != nil {
		return 0, err
	}
	return f.fileHandle.WriteAt(p, off)
}

func (f guardedFile) Allocate(off, n int64) error {
	if err := f.verify(); err != nil {
		return err
	}
	return f.fileHandle.Allocate(off, n)
}
