package store

import (
	"fmt"

	"github.com/tinylib/msgp/msgp"
)

// DecodeMeta decodes a stored [Meta]. It checks the format level first, because a
// newer build may encode the other fields differently.
// Errors: [ErrNewer]; any other means that data is corrupt.
func DecodeMeta(data []byte) (m Meta, err error) {
	if err := checkLevel(max(peekLevel(data, "f"), peekLevel(data, "l"))); err != nil {
		return m, err
	}
	if _, err = m.UnmarshalMsg(data); err != nil {
		return m, err
	}
	return m, checkLevel(max(m.Format, m.Level)) // a repeated key overrides the one checked above
}

func checkLevel(level uint16) error {
	if level > FormatLevel {
		return fmt.Errorf("%w: format level %d, this build reads up to %d", ErrNewer, level, FormatLevel)
	}
	return nil
}

// peekLevel reads the format level from the named field of an encoded record, or 0.
func peekLevel(data []byte, field string) uint16 {
	level, _, _ := msgp.ReadUint16Bytes(seekField(data, field))
	return level
}
