package boltstore

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/cespare/xxhash/v2"
	"github.com/tinylib/msgp/msgp"
)

// Every row has this layout:
//
//	crc32c of key, version and body, little endian  4 bytes
//	version                                         1 byte
//	body
const (
	rowVersion = 1
	rowHeader  = 5
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func writeRowHeader(key, row []byte) {
	row[4] = rowVersion
	binary.LittleEndian.PutUint32(row, rowChecksum(key, row))
}

func rowChecksum(key, row []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, row[4:])
}

// verifyRow verifies a database value's checksum and returns its body, which aliases row.
func verifyRow(bucket string, key, row []byte) ([]byte, error) {
	switch {
	case len(row) < rowHeader:
		return nil, &CorruptError{Bucket: bucket, Key: displayKey(key), Reason: "row is too short"}
	case binary.LittleEndian.Uint32(row) != rowChecksum(key, row):
		return nil, &CorruptError{Bucket: bucket, Key: displayKey(key), Reason: "checksum does not match"}
	case row[4] > rowVersion:
		return nil, fmt.Errorf("%w: bucket %q has rows of version %d, this build reads up to %d", ErrNewer, bucket, row[4], rowVersion)
	}
	return row[rowHeader:], nil
}

// msgpUnmarshaler is a pointer to a record with a generated codec.
type msgpUnmarshaler[T any] interface {
	*T
	msgp.Unmarshaler
}

// decodeRow verifies and decodes a checksummed database value without aliasing it.
func decodeRow[T any, P msgpUnmarshaler[T]](bucket string, key, row []byte) (*T, error) {
	body, err := verifyRow(bucket, key, row)
	if err != nil {
		return nil, err
	}
	rec := new(T)
	rest, err := P(rec).UnmarshalMsg(body)
	if err == nil && len(rest) > 0 {
		err = fmt.Errorf("record has %d trailing bytes", len(rest))
	}
	if err != nil {
		return nil, &CorruptError{Bucket: bucket, Key: displayKey(key), Reason: err.Error()}
	}
	return rec, nil
}

// A bucketChecksum is an order-independent checksum of a bucket.
type bucketChecksum struct {
	rows   uint64
	bytes  uint64 // of keys and rows
	digest uint64 // sum of the rows' hashes; a row's checksum covers its key
	runs   uint64 // number of runs or schedules, if the rows are blocks or slots
}

const checksumSize = 32

func (s *bucketChecksum) add(key, row []byte) {
	s.rows++
	s.bytes += uint64(len(key) + len(row))
	s.digest += xxhash.Sum64(row)
}

func (s *bucketChecksum) remove(key, row []byte) {
	s.rows--
	s.bytes -= uint64(len(key) + len(row))
	s.digest -= xxhash.Sum64(row)
}

// sameRows reports whether both checksums describe the same rows.
func (s *bucketChecksum) sameRows(o bucketChecksum) bool {
	o.runs = s.runs
	return *s == o
}

func (s *bucketChecksum) append(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, s.rows)
	b = binary.LittleEndian.AppendUint64(b, s.bytes)
	b = binary.LittleEndian.AppendUint64(b, s.digest)
	return binary.LittleEndian.AppendUint64(b, s.runs)
}

func parseChecksum(b []byte) bucketChecksum {
	return bucketChecksum{
		rows:   binary.LittleEndian.Uint64(b),
		bytes:  binary.LittleEndian.Uint64(b[8:]),
		digest: binary.LittleEndian.Uint64(b[16:]),
		runs:   binary.LittleEndian.Uint64(b[24:]),
	}
}

// A fieldReader decodes the fields of a row. After an error it sets malformed and
// returns zeros.
type fieldReader struct {
	rest      []byte
	malformed bool
}

func (r *fieldReader) take(n uint64) (b []byte) {
	if n > uint64(len(r.rest)) {
		r.rest, r.malformed = nil, true
		return nil
	}
	b, r.rest = r.rest[:n], r.rest[n:]
	return b
}

func (r *fieldReader) uvarint() uint64 {
	v, rest, err := cutUvarint(r.rest)
	r.rest, r.malformed = rest, r.malformed || err != nil
	return v
}

func (r *fieldReader) bytes() []byte { return r.take(r.uvarint()) }
