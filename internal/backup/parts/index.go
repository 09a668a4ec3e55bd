package parts

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/store"
)

// An Index lists the parts of a backup in order. It is never encrypted, so that listing and
// pruning backups needs no key. It is stored as text, with one line per part:
//
//	escapement index
//	DIR/NAME SIZE [HISTORY_FILE]
//
// It ends like a self-contained backup, with a marker, a version and a hash. Earlier
// releases therefore report it as newer, and not as corrupt.
type Index struct {
	Dir   string // name of the directory that holds the parts, next to the backups
	Parts []Part
}

// A Part is an entry of an [Index].
type Part struct {
	Name string
	Size int64  // as stored
	File string // the history file that it holds; empty for rows of state.db
}

// IndexMagic starts an encoded [Index].
const IndexMagic = "escapement index\n"

// DirSuffix ends the name of every directory of parts.
const DirSuffix = ".parts"

const (
	trailerMagic = "escapement copy"
	trailerSize  = len(trailerMagic) + 1 + 8
	indexVersion = 3
)

var partLine = regexp.MustCompile(`^([^/\\ ]+\.parts)/([0-9a-f]{32}) (\d{1,18})(?: (\S+))?\n$`)

// Encode returns the stored form of x, which must have a part.
func (x *Index) Encode() []byte {
	b := []byte(IndexMagic)
	for _, p := range x.Parts {
		b = append(b, strings.TrimSpace(fmt.Sprintf("%s/%s %d %s", x.Dir, p.Name, p.Size, p.File))+"\n"...)
	}
	return appendTrailer(b, b)
}

func appendTrailer(b, body []byte) []byte {
	return binary.LittleEndian.AppendUint64(append(append(b, trailerMagic...), indexVersion), xxhash.Sum64(body))
}

// DecodeIndex reverses [Index.Encode]. Errors: [store.ErrCorrupt], [store.ErrNewer].
func DecodeIndex(data []byte) (*Index, error) {
	end := max(len(data)-trailerSize, 0)
	body, trailer := data[:end], data[end:]
	if rest, found := bytes.CutPrefix(trailer, []byte(trailerMagic)); found && len(rest) > 0 && rest[0] > indexVersion {
		return nil, fmt.Errorf("%w: backup has version %d, this build reads up to %d", store.ErrNewer, rest[0], indexVersion)
	}
	lines, found := strings.CutPrefix(string(body), IndexMagic)
	if !found || lines == "" || !bytes.Equal(trailer, appendTrailer(nil, body)) {
		return nil, &store.CorruptError{Reason: "backup index is truncated or fails its checksum"}
	}

	x := new(Index)
	for line := range strings.Lines(lines) {
		m := partLine.FindStringSubmatch(line)
		if m == nil || x.Dir != "" && x.Dir != m[1] {
			return nil, &store.CorruptError{Reason: fmt.Sprintf("backup index has an invalid entry %.100q", line)}
		}
		size, _ := strconv.ParseInt(m[3], 10, 64) // 18 digits fit
		x.Dir, x.Parts = m[1], append(x.Parts, Part{Name: m[2], Size: size, File: m[4]})
	}
	return x, nil
}

// Size returns the bytes that a restore reads.
func (x *Index) Size() (size int64) {
	for _, p := range x.Parts {
		size += p.Size
	}
	return size
}

// SelfContainedHint tells an operator how to get a backup that can be moved.
const SelfContainedHint = "for one self-contained file, use `escapement backup` or Scheduler.Backup"
