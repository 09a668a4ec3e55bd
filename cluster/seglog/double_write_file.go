package seglog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
)

// twoCopyAtomicFile stores two copies (slots) of one value, written and synced in
// turn. A torn write leaves the other copy intact, and an acknowledged value
// survives corruption of either. Each slot has this layout, with sizes in bytes:
//
//	magic 8 | version 4 | length 4 | sequence 8 | CRC32C of the other fields 4 | value
type twoCopyAtomicFile struct {
	name string
	f    fileHandle
	seq  uint64 // sequence of the latest value, or 0
	buf  []byte
}

const (
	slotMagic    = "ESCMETA\n"
	slotHeader   = 28
	slotSize     = 64 << 10
	maxSlotValue = slotSize - slotHeader // maximum value size
)

// createDoubleWriteFile atomically creates a [twoCopyAtomicFile] with an initial value.
func createDoubleWriteFile(dir logDirectory, name string, value []byte) (*twoCopyAtomicFile, error) {
	tmp := name + ".tmp"
	f, err := dir.Create(tmp)
	if err != nil {
		return nil, err
	}

	s := &twoCopyAtomicFile{name: name, f: f}
	if _, err = f.WriteAt(make([]byte, 2*slotSize), 0); err == nil {
		err = s.write(value)
	}
	if err = errors.Join(err, f.Close()); err == nil { // Windows cannot rename an open file
		err = dir.Rename(tmp, name)
	}
	if err == nil {
		err = dir.Sync()
	}
	if err == nil {
		s.f, err = dir.Open(name)
	}

	if err != nil {
		return nil, fmt.Errorf("create %s: %w", name, err)
	}
	return s, nil
}

// openDoubleWriteFile opens a file that holds two copies of a value, repairs them and
// returns the latest. It returns a CorruptError only if both are corrupt.
func openDoubleWriteFile(dir logDirectory, name string) (*twoCopyAtomicFile, []byte, error) {
	f, err := dir.Open(name)
	if err != nil {
		return nil, nil, err
	}
	s := &twoCopyAtomicFile{name: name, f: f}
	value, err := s.load()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return s, value, nil
}

func (d *twoCopyAtomicFile) load() ([]byte, error) {
	all := make([]byte, 2*slotSize)
	if n, err := d.f.ReadAt(all, 0); n < slotSize {
		if size, sizeErr := d.f.Size(); sizeErr == nil && size < slotSize {
			return nil, &CorruptError{d.name, size, "file is truncated"}
		}
		return nil, fmt.Errorf("read %s: %w", d.name, err)
	}

	a, aSeq, aErr := parseSlot(d.name, all[:slotSize])
	b, bSeq, bErr := parseSlot(d.name, all[slotSize:])
	if errors.Is(aErr, ErrVersion) || errors.Is(bErr, ErrVersion) {
		return nil, errors.Join(aErr, bErr)
	}
	if aErr != nil && bErr != nil {
		return nil, aErr
	}

	value, other, good := a, int64(slotSize), int64(0)
	d.seq = aSeq
	if aErr != nil || bErr == nil && bSeq > aSeq {
		value, other, good, d.seq = b, 0, slotSize, bSeq
	}

	// Rewrite both: one may be corrupt, and a valid one may exist only in the page
	// cache after a failed sync.
	if err := d.writeSlot(value, other); err != nil {
		return nil, err
	}
	return value, d.writeSlot(value, good)
}

// parseSlot decodes one of the two copies in a [twoCopyAtomicFile] into its value,
// which aliases b, and its sequence number.
func parseSlot(name string, b []byte) ([]byte, uint64, error) {
	n := int64(binary.LittleEndian.Uint32(b[12:]))
	if string(b[:8]) != slotMagic || n > maxSlotValue {
		return nil, 0, &CorruptError{name, 0, "both copies of the manifest are corrupt"}
	}

	sum := crc32.Update(crc32.Checksum(b[:24], castagnoli), castagnoli, b[slotHeader:slotHeader+n])
	if sum != binary.LittleEndian.Uint32(b[24:]) {
		return nil, 0, &CorruptError{name, 0, "both copies of the manifest are corrupt"}
	}

	if v := binary.LittleEndian.Uint32(b[8:]); v != formatVersion {
		return nil, 0, &VersionError{name, v}
	}
	return b[slotHeader : slotHeader+n], binary.LittleEndian.Uint64(b[16:]), nil
}

// write atomically replaces the value, which must fit in maxSlotValue bytes. After an
// error, either value may be stored.
func (d *twoCopyAtomicFile) write(value []byte) error {
	d.seq++
	if err := d.writeSlot(value, 0); err != nil {
		return err
	}
	return d.writeSlot(value, slotSize)
}

func (d *twoCopyAtomicFile) writeSlot(value []byte, offset int64) error {
	b := append(d.buf[:0], slotMagic...)
	b = binary.LittleEndian.AppendUint32(b, formatVersion)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(value)))
	b = binary.LittleEndian.AppendUint64(b, d.seq)
	sum := crc32.Update(crc32.Checksum(b, castagnoli), castagnoli, value)
	b = binary.LittleEndian.AppendUint32(b, sum)
	d.buf = append(b, value...)

	if _, err := d.f.WriteAt(d.buf, offset); err != nil {
		return fmt.Errorf("write %s: %w", d.name, err)
	}
	return d.f.Sync()
}
