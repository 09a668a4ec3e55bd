package boltstore_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// populatedStore creates a database and returns its content at the last two commits.
func populatedStore(t *testing.T, seed uint64) (dir string, ids []store.RunID, now, before content) {
	t.Helper()
	dir = t.TempDir()
	s := mustOpen(t, dir)
	ids = populate(t, s, seed, 350, func(uint64) {})
	now = readAll(t, s, ids)
	before = now
	// Make the last two commits distinguishable.
	f := emptyFlush(1_000)
	f.Queues = map[string]*store.Queue{"last": {Name: "last", Limit: 1}}
	mustCommit(t, s, f)
	now = readAll(t, s, ids)
	noError(t, s.Close())
	return dir, ids, now, before
}

// Raise -layouts for a longer run with different rows and bit flips.
var layouts = flag.Uint64("layouts", 2, "number of databases to corrupt")

func TestLongCorruption_NeverReturnsWrongData(t *testing.T) {
	for seed := range *layouts {
		t.Run(fmt.Sprint("layout ", seed), func(t *testing.T) { flipBits(t, 21+seed) })
	}
}

func flipBits(t *testing.T, seed uint64) {
	dir, ids, now, before := populatedStore(t, seed)
	whole := mustRead(t, stateFile(dir))
	size := int64(len(whole))
	whole = trimZeroPages(whole)
	if now["live"] == before["live"] {
		t.Fatal("the last commit changed nothing")
	}
	rng := rand.New(rand.NewPCG(seed, 4))
	flips := flipsPerPage * len(whole) / pageSize
	flips = thorough.Rounds(t, flips/4, flips)
	rejected, partly, older, unseen := 0, 0, 0, 0
	for range flips {
		at := rng.IntN(len(whole))
		switch rng.IntN(6) { // favor page headers and meta pages
		case 0, 1:
			at = at/pageSize*pageSize + rng.IntN(120)
		case 2:
			at = rng.IntN(2)*pageSize + rng.IntN(80)
		}
		changed := bytes.Clone(whole)
		changed[at] ^= 1 << rng.IntN(8)
		writeFile(t, stateFile(dir), changed, size)
		s, err := boltstore.Open(dir, boltstore.Options{})
		if err != nil {
			rejected++
			if !errors.Is(err, boltstore.ErrCorrupt) {
				t.Errorf("byte %d of page %d changed: %v, want ErrCorrupt", at%pageSize, at/pageSize, err)
			}
			continue
		}
		switch got := readAll(t, s, ids); {
		case maps.Equal(got, now):
			unseen++
		case got.within(now):
			partly++
		case got.within(before) && at < 2*pageSize:
			older++
		default:
			t.Errorf("byte %d of page %d changed: wrong data\ngot    %v\nwant   %v\nbefore %v", at%pageSize, at/pageSize, got, now, before)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
	t.Logf("%d bits flipped: %d detected on open, %d on read, %d fell back one commit, %d unused",
		flips, rejected, partly, older, unseen)
}

// A corrupt key may move a row out of the queried range. Checking the neighboring
// rows detects that.
func TestCorruption_DetectsKeyMovedOutOfRange(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	f := emptyFlush(1)
	f.Versions = make(map[store.VersionKey]*store.ScheduleVersion)
	const schedule = 0x5a
	for n := range int64(5) {
		f.Ticks = append(f.Ticks, store.TickRow{
			Segment: store.SegmentKey{Kind: store.TickSegment},
			Tick:    store.Tick{Schedule: schedule, From: 1000 + n, To: 1000 + n, Outcome: store.TickRan},
		})
		f.Versions[store.VersionKey{Number: schedule, Version: uint64(1000 + n)}] = &store.ScheduleVersion{Number: schedule, Version: uint64(1000 + n)}
		f.Events = append(f.Events, store.PackedEvents{Index: uint64(1000 + 10*n), Data: []byte("x")})
	}
	noError(t, errors.Join(s.Commit(f, nil), s.Close()))
	whole := mustRead(t, stateFile(dir))

	tick := func(n uint64) []byte {
		return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, schedule), n^1<<63)
	}
	version := func(n uint64) []byte {
		return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, schedule), n)
	}
	event := func(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }
	for _, c := range []struct {
		what string
		key  []byte
		at   int  // the byte of the key that changes
		bits byte // bits to flip
		read func(s *boltstore.Store) error
	}{
		{"the last tick of a schedule", tick(1004), 7, 1, readTicks(schedule, 0, 2000)},
		{"the first tick of a schedule", tick(1000), 7, 2, readTicks(schedule, 0, 2000)},
		{"the last tick of a range", tick(1004), 14, 0x80, readTicks(schedule, 1000, 1005)},
		{"the first tick of a range", tick(1000), 14, 1, readTicks(schedule, 1000, 1005)},
		{"the last version of a schedule", version(1004), 7, 1, readVersions(schedule)},
		{"the first version of a schedule", version(1000), 7, 2, readVersions(schedule)},
		{"the first event of a range", event(1010), 7, 2, readEvents(1010)},
	} {
		changed := bytes.Clone(whole)
		found := 0
		for at := 0; ; found++ {
			next := bytes.Index(changed[at:], c.key)
			if next < 0 {
				break
			}
			at += next
			changed[at+c.at] ^= c.bits
			at += len(c.key)
		}
		writeFile(t, stateFile(dir), changed, int64(len(changed)))
		s, err := boltstore.Open(dir, boltstore.Options{})
		if err != nil || found == 0 {
			t.Fatalf("%s: found %d times, Open: %v", c.what, found, err)
		}
		if err := c.read(s); !errors.Is(err, boltstore.ErrCorrupt) {
			t.Errorf("%s: %v, want ErrCorrupt", c.what, err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

func readTicks(schedule uint64, from, to int64) func(*boltstore.Store) error {
	return func(s *boltstore.Store) error {
		if err := listErrors(s.Ticks(schedule, from, to, false)); err == nil {
			return nil
		}
		return listErrors(s.Ticks(schedule, from, to, true))
	}
}

func readVersions(schedule uint64) func(*boltstore.Store) error {
	return func(s *boltstore.Store) error { return listErrors(s.Versions(schedule)) }
}

func readEvents(from uint64) func(*boltstore.Store) error {
	return func(s *boltstore.Store) error { return listErrors(s.Events(from)) }
}

// listErrors joins the errors of a listing.
func listErrors[T any](list iter.Seq2[T, error]) (err error) {
	for _, e := range list {
		err = errors.Join(err, e)
	}
	return err
}

// flipsPerPage is the average number of single-bit trials per page.
const flipsPerPage = 2

func TestLongOpen_RejectsTruncatedFile(t *testing.T) {
	dir, ids, now, _ := populatedStore(t, 21)
	whole := mustRead(t, stateFile(dir))
	inUse := len(trimZeroPages(whole))
	step := inUse / 60
	for size := 0; size < inUse+2*step; size += step {
		writeFile(t, stateFile(dir), whole[:size], int64(size))
		s, err := boltstore.Open(dir, boltstore.Options{})
		if err == nil {
			if got := readAll(t, s, ids); size < inUse-pageSize || !maps.Equal(got, now) {
				t.Errorf("cut at %d of %d: opened with %v", size, inUse, got)
			}
			_ = s.Close()
			continue
		}
		if !errors.Is(err, boltstore.ErrCorrupt) {
			t.Errorf("cut at %d of %d: %v, want ErrCorrupt", size, inUse, err)
		}
	}
}

func TestOpen_RejectsNonDatabase(t *testing.T) {
	for name, content := range map[string][]byte{
		"empty": {},
		"text":  bytes.Repeat([]byte("not a database\n"), 10_000),
		"zeros": make([]byte, 100_000),
	} {
		dir := t.TempDir()
		writeFile(t, stateFile(dir), content, int64(len(content)))
		_, err := boltstore.Open(dir, boltstore.Options{})
		if !errors.Is(err, boltstore.ErrCorrupt) {
			t.Errorf("%s: %v, want ErrCorrupt", name, err)
		}
		if _, ok := errors.AsType[*boltstore.CorruptError](err); !ok {
			t.Errorf("%s: %T, want a *CorruptError in it", name, err)
		}
		if got := mustRead(t, stateFile(dir)); !bytes.Equal(got, content) {
			t.Errorf("%s: the file was changed", name)
		}
	}
}

// Reading the truncated pages of the mapping faults.
func TestStore_SurvivesTruncationWhileOpen(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot truncate a mapped file")
	}
	dir := t.TempDir()
	s := mustOpen(t, dir)
	ids := populate(t, s, 5, 200, func(uint64) {})
	noError(t, os.Truncate(stateFile(dir), 2*pageSize))
	if got := readAll(t, s, ids); got["final"] != "corrupt" || got["lookups"] != "corrupt" {
		t.Errorf("read %v, want corruption", got)
	}
	f := emptyFlush(1_000)
	addLive(f, benchRun(1, benchSpec, nil, false))
	for range 2 {
		err := s.Commit(f, nil)
		var commit *boltstore.CommitError
		if !errors.Is(err, boltstore.ErrCorrupt) || !errors.As(err, &commit) || commit.Index != 1_000 {
			t.Errorf("Commit: %v, want a CommitError with ErrCorrupt in it", err)
		}
	}
	if _, _, err := s.FinalRun(ids[0]); !errors.Is(err, boltstore.ErrCorrupt) {
		t.Errorf("FinalRun: %v, want ErrCorrupt", err)
	}
}

// A corrupt pointer can lead to a free page that holds an older version of the same rows.
func TestLongCorruption_DetectsStalePageWithValidRows(t *testing.T) {
	shrinkThresholds(t)
	for name, opts := range map[string]boltstore.Options{"at once": {}, "deferred": deferring} {
		t.Run(name, func(t *testing.T) {
			dir, _, _, _ := populatedStore(t, 22)
			file, order := mustRead(t, stateFile(dir)), binary.NativeEndian
			page := file[nestedRoots(t, dir, "history")[0]:]
			for order.Uint16(page[8:]) == 1 { // a branch
				page = file[order.Uint64(page[24:])*pageSize:]
			}

			// Change the first row, and give it a valid checksum.
			key := page[16+order.Uint32(page[20:]):][:order.Uint32(page[24:])]
			row := key[len(key):cap(key)][:order.Uint32(page[28:])]
			row[len(row)-1]++
			table := crc32.MakeTable(crc32.Castagnoli)
			binary.LittleEndian.PutUint32(row, crc32.Update(crc32.Checksum(key, table), table, row[4:]))

			s, err := boltstore.Open(dirWith(t, file), opts)
			if err == nil {
				err = s.FinishChecks(t.Context())
				noError(t, s.Close())
			}
			if !errors.Is(err, boltstore.ErrCorrupt) {
				t.Errorf("got %v, want ErrCorrupt", err)
			}
		})
	}
}
