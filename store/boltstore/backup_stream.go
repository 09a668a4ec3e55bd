package boltstore

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/store"
)

// A backup ends with a trailer of trailerMagic, a version and a hash, which detects truncation
// and corruption. What precedes it depends on the version:
//
//  1. The database. bbolt ignores trailing bytes, so such a backup renamed to state.db can be
//     opened directly. Earlier releases read this version, and it is used unless there are
//     sealed files.
//  2. filesMagic, the database's length and the database. Then each sealed file: its hour,
//     serial number, length and hash, and its content. All integers are 8 bytes, little endian.
//     A length of zero marks a file that [Store.BackupFor] omitted.
//  3. The index of an incremental backup; see package parts.
const (
	trailerMagic = "escapement copy"
	trailerSize  = len(trailerMagic) + 1 + 8
	filesMagic   = "escapement files"

	databaseOnlyVersion = 1
	withFilesVersion    = 2
)

// writeBackup writes what body writes, and the trailer.
func writeBackup(w io.Writer, version byte, body func(io.Writer) error) error {
	hash := xxhash.New()
	if err := body(io.MultiWriter(w, hash)); err != nil {
		return err
	}
	_, err := w.Write(binary.LittleEndian.AppendUint64(append([]byte(trailerMagic), version), hash.Sum64()))
	return err
}

func writeDatabaseOnly(w io.Writer, database io.Reader) error {
	return writeBackup(w, databaseOnlyVersion, func(w io.Writer) error {
		_, err := io.Copy(w, database)
		return err
	})
}

// writeWithFiles writes a backup of a database and the sealed files that it lists.
func (s *Store) writeWithFiles(w io.Writer, database *io.SectionReader, files, omitted []*sealedFile) error {
	return writeBackup(w, withFilesVersion, func(w io.Writer) error {
		head := binary.LittleEndian.AppendUint64([]byte(filesMagic), uint64(database.Size()))
		_, err := io.Copy(w, io.MultiReader(bytes.NewReader(head), database))
		for i := 0; err == nil && i < len(files); i++ {
			if err = s.checkOpen(); err == nil {
				err = s.files.send(w, files[i])
			}
		}
		for _, f := range omitted {
			err = cmp.Or(err, binary.Write(w, binary.LittleEndian, headerOf(&sealedFile{id: f.id})))
		}
		return err
	})
}

// A sealedHeader precedes a sealed file in a backup.
type sealedHeader struct{ Hour, Serial, Size, Hash uint64 }

func headerOf(f *sealedFile) sealedHeader {
	return sealedHeader{uint64(f.id.hour), f.id.serial, f.size, f.hash}
}

// send writes a sealed file to a backup. It omits a missing file, and writes zeros for what
// is unreadable, so that corruption does not prevent a backup of everything else.
func (d *sealedDir) send(w io.Writer, f *sealedFile) error {
	file, err := d.open(f)
	if errors.Is(err, ErrCorrupt) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read-only
	if err := binary.Write(w, binary.LittleEndian, headerOf(f)); err != nil {
		return err
	}

	hash, buf := xxhash.New(), make([]byte, min(f.size, 256<<10))
	for at := uint64(0); at < f.size; at += uint64(len(buf)) {
		buf = buf[:min(uint64(len(buf)), f.size-at)]
		n, _ := file.ReadAt(buf, int64(at)) // the hash shows a failure
		clear(buf[n:])
		if _, err := io.MultiWriter(w, hash).Write(buf); err != nil {
			return err
		}
	}
	if hash.Sum64() != f.hash {
		_ = d.corrupt(f, "checksum does not match")
	}
	return nil
}

// receive durably stores a sealed file from a backup. A corrupt copy replaces no existing
// file. It is stored with an extra byte, so that [sealedDir.checkSize] finds it after any restart.
func (d *sealedDir) receive(f *sealedFile, content io.Reader) error {
	temp, err := createTempFile(d.dataDir)
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name()) //nolint:errcheck // gone after the rename

	hash := xxhash.New()
	_, err = io.Copy(io.MultiWriter(temp, hash), content)
	if err == nil && hash.Sum64() != f.hash {
		_, err = temp.Write([]byte{0})
	}
	if err := errors.Join(err, syncFile(temp), temp.Close()); err != nil {
		return err
	}
	if _, err := os.Stat(d.path(f.id)); err == nil && hash.Sum64() != f.hash {
		return nil
	}
	return d.install(temp.Name(), f.id)
}

// A receiveFunc takes a sealed file from a backup. Only its id, size and hash are set. A nil
// receiveFunc ignores the files.
type receiveFunc func(f *sealedFile, content io.Reader) error

// sniffBackup returns a reader of the whole backup, and whether it consists of joined parts.
// Errors: [store.ErrInvalid] if it cannot be restored to a Store; those of backup.
func sniffBackup(backup io.Reader) (_ *bufio.Reader, incremental bool, _ error) {
	const memstoreMagic = "escapement memory"
	r := bufio.NewReaderSize(backup, 64<<10)
	switch start, err := r.Peek(max(len(memstoreMagic), len(parts.IndexMagic))); {
	case bytes.HasPrefix(start, []byte(memstoreMagic)):
		return nil, false, fmt.Errorf("the backup of an in-memory scheduler cannot be restored to a data directory: %w", store.ErrInvalid)
	case bytes.HasPrefix(start, []byte(parts.IndexMagic)):
		return nil, false, indexOnlyError(r)
	case err != nil && !errors.Is(err, io.EOF):
		return nil, false, err
	default:
		return r, bytes.HasPrefix(start, []byte(parts.StreamMagic)), nil
	}
}

func indexOnlyError(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	index, err := parts.DecodeIndex(data)
	if err != nil {
		return err
	}
	return fmt.Errorf("this incremental backup only lists %d files of the directory %s next to it, so it must be restored from there by its path; %s: %w",
		len(index.Parts), index.Dir, parts.SelfContainedHint, store.ErrInvalid)
}

// scanBackup verifies a backup of any kind, and passes its sealed files to receive.
func scanBackup(backup io.Reader, receive receiveFunc) error {
	r, incremental, err := sniffBackup(backup)
	switch {
	case err != nil:
		return err
	case incremental:
		return readParts(r, func([]byte) error { return nil }, receive)
	}
	return readWhole(r, io.Discard, receive)
}

// readWhole copies the database in a self-contained backup to w, and calls receive for each sealed
// file. The backup's checksum is verified last. Errors: [ErrCorrupt], [ErrNewer], those of its arguments.
func readWhole(backup *bufio.Reader, w io.Writer, receive receiveFunc) error {
	r := &backupBodyReader{r: backup, hash: xxhash.New(), version: databaseOnlyVersion}
	if start, _ := backup.Peek(len(filesMagic)); string(start) != filesMagic { // sniffBackup reported any error
		_, err := io.Copy(w, r)
		return err
	}

	r.version = withFilesVersion
	err := readWithFiles(r, w, receive)
	if !r.ended && err != nil {
		return err
	}
	if err != nil && r.err == nil { // intact, but shorter than its own lengths claim
		return corruptf("malformed snapshot: %v", err)
	}
	return r.err
}

func readWithFiles(r io.Reader, w io.Writer, receive receiveFunc) error {
	var head struct {
		Magic [len(filesMagic)]byte
		Size  int64
	}
	if err := binary.Read(r, binary.LittleEndian, &head); err != nil {
		return err
	}
	if _, err := io.CopyN(w, r, head.Size); err != nil {
		return err
	}
	return readFiles(r, receive)
}

func receiveFilePart(part []byte, receive receiveFunc) error {
	err := readFiles(bytes.NewReader(part), receive)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return corruptf("malformed part of a backup")
	}
	return err
}

// readFiles reads sealed files, each with its header, until EOF.
func readFiles(r io.Reader, receive receiveFunc) error {
	for {
		var h sealedHeader
		if err := binary.Read(r, binary.LittleEndian, &h); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		content := &io.LimitedReader{R: r, N: int64(h.Size)}
		if receive != nil {
			if err := receive(&sealedFile{id: sealedID{uint32(h.Hour), h.Serial}, size: h.Size, hash: h.Hash}, content); err != nil {
				return err
			}
		}
		if _, err := io.Copy(io.Discard, content); err != nil || content.N > 0 {
			return cmp.Or(err, io.ErrUnexpectedEOF)
		}
	}
}

// A backupBodyReader reads a backup up to its trailer. It returns [io.EOF] only if the
// trailer matches.
type backupBodyReader struct {
	r       *bufio.Reader
	hash    *xxhash.Digest
	version byte // implied by the beginning

	ended bool
	err   error // why the trailer does not match
}

func (b *backupBodyReader) Read(p []byte) (int, error) {
	if b.ended {
		return 0, cmp.Or(b.err, io.EOF)
	}
	tail, err := b.r.Peek(trailerSize + 1)
	if errors.Is(err, io.EOF) {
		b.ended, b.err = true, b.checkTrailer(tail)
		return 0, cmp.Or(b.err, io.EOF)
	} else if err != nil {
		return 0, err
	}

	n, _ := b.r.Read(p[:min(len(p), b.r.Buffered()-trailerSize)]) // from the buffer
	_, _ = b.hash.Write(p[:n])
	return n, nil
}

func (b *backupBodyReader) checkTrailer(tail []byte) error {
	if rest, found := bytes.CutPrefix(tail, []byte(trailerMagic)); found && len(tail) == trailerSize && rest[0] > withFilesVersion {
		return fmt.Errorf("%w: backup has version %d, this build reads up to %d", ErrNewer, rest[0], withFilesVersion)
	}
	if !bytes.Equal(tail, binary.LittleEndian.AppendUint64(append([]byte(trailerMagic), b.version), b.hash.Sum64())) {
		return corruptf("snapshot is truncated or fails its checksum")
	}
	return nil
}
