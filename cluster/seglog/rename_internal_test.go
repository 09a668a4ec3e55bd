package seglog

import (
	"errors"
	"testing"
)

// A windowsDirectory rejects a rename while the file it created last is open.
type windowsDirectory struct {
	osDirectory
	created fileHandle
}

func (d *windowsDirectory) Create(name string) (_ fileHandle, err error) {
	d.created, err = d.osDirectory.Create(name)
	return d.created, err
}

func (d *windowsDirectory) Rename(from, to string) error {
	if _, err := d.created.Size(); err == nil {
		return errors.New("sharing violation")
	}
	return d.osDirectory.Rename(from, to)
}

func TestCreateMirrored_ClosesFileBeforeRename(t *testing.T) {
	s, err := createDoubleWriteFile(&windowsDirectory{osDirectory: osDirectory{t.TempDir()}}, "meta", []byte("first"))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.write([]byte("second")), s.f.Close()); err != nil {
		t.Error(err)
	}
}
