package recovery_test

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/encryption"
	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/recovery"
)

// A site is a node that seals its runs within seconds and writes a backup every minute.
type site struct {
	t            *testing.T
	dir, backups string
	keys         []string
	s            *scheduler.Scheduler
	finished     []scheduler.RunID
	pending      int
}

func withSite(t *testing.T, test func(t *testing.T, s *site)) {
	t.Helper()
	t.Cleanup(threshold.Shrink(func(n int) int { return n - 1 }))
	synctest.Test(t, func(t *testing.T) { test(t, &site{t: t, dir: t.TempDir(), backups: t.TempDir()}) })
}

func (s *site) start(more ...scheduler.Option) {
	s.t.Helper()
	if s.keys != nil {
		more = append(more, encryption.WithBackupKeys(s.keys...))
	}
	s.s = apitest.Start(s.t, append(more, apitest.Quiet, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
		scheduler.WithDataDir(s.dir), scheduler.WithBackups(s.backups, time.Minute, 2))...)
	time.Sleep(10 * time.Second) // so that the test never acts at the time of a backup
}

func (s *site) addKey() {
	key, err := age.GenerateX25519Identity()
	noError(s.t, err)
	s.keys = slices.Insert(s.keys, 0, key.String())
}

const orderBytes = 4096

// order returns an input that compresses to half its size.
func order(n int) string {
	var text []byte
	for len(text) < orderBytes {
		sum := sha256.Sum256(fmt.Append(nil, n, " ", len(text)))
		text = hex.AppendEncode(text, sum[:])
	}
	return string(text)
}

// work adds runs, and waits until the finished ones are sealed and a backup is written.
func (s *site) work(finished, pending int) {
	s.t.Helper()
	for range finished {
		f := apitest.Enqueue(s.t, s.s, apitest.Echo, order(len(s.finished)))
		apitest.Wait(s.t, f)
		s.finished = append(s.finished, f.ID())
	}
	for range pending {
		s.pending++
		apitest.Enqueue(s.t, s.s, apitest.Echo, order(-s.pending), scheduler.In(1000*time.Hour))
	}
	time.Sleep(10 * time.Second)
	noError(s.t, s.s.SetQueue(s.t.Context(), "other", scheduler.Queue{Limit: 1 + len(s.finished)})) // a commit after the idle time
	time.Sleep(50 * time.Second)
}

func (s *site) newest() (path string, index *parts.Index) {
	s.t.Helper()
	path = s.newestPath()
	data, err := os.ReadFile(path)
	noError(s.t, err)
	index, err = parts.DecodeIndex(data)
	noError(s.t, err)
	return path, index
}

func (s *site) newestPath() string {
	s.t.Helper()
	all := glob(s.t, s.backups+"/*/2*.backup")
	return all[len(all)-1]
}

// newestPart returns the path of the newest backup's largest part with rows, or with a history file.
func (s *site) newestPart(history bool) string {
	s.t.Helper()
	path, index := s.newest()
	ofKind := slices.DeleteFunc(index.Parts, func(p parts.Part) bool { return (p.File != "") != history })
	largest := slices.MaxFunc(ofKind, func(a, b parts.Part) int { return cmp.Compare(a.Size, b.Size) })
	return filepath.Join(filepath.Dir(path), index.Dir, largest.Name)
}

// files returns the sizes of the backups and their parts, by path.
func (s *site) files() map[string]int64 {
	sizes := make(map[string]int64)
	for _, path := range append(glob(s.t, s.backups+"/*/*.backup"), glob(s.t, s.backups+"/*/*.parts/*")...) {
		info, err := os.Stat(path)
		noError(s.t, err)
		sizes[path] = info.Size()
	}
	return sizes
}

func (s *site) options() recovery.Options { return recovery.Options{Keys: s.keys, Copy: true} }

func (s *site) restore(location string) *scheduler.Scheduler {
	s.t.Helper()
	dir := s.t.TempDir()
	_, err := recovery.Restore(s.t.Context(), dir, location, s.options())
	noError(s.t, err)
	return apitest.Start(s.t, apitest.Quiet, scheduler.WithDataDir(dir))
}

func (s *site) wantAll(restored *scheduler.Scheduler) {
	s.t.Helper()
	apitest.WantEqual(s.t, "pending runs", apitest.Live(s.t, restored), s.pending)
	for n, id := range s.finished {
		if got := apitest.Get(s.t, restored, id).Result; string(got) != `"`+order(n)+`"` {
			s.t.Fatalf("run %d has the result %.20s", n, got)
		}
	}
}

func (s *site) wantIntact() {
	s.t.Helper()
	_, err := recovery.Verify(s.t.Context(), s.backups, s.options())
	noError(s.t, err)
}

func wantMention(t *testing.T, err, target error, texts ...string) {
	t.Helper()
	apitest.WantErr(t, "error", err, target)
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(err), text) {
			t.Errorf("got %v, want it to mention %s", err, text)
		}
	}
}

func TestLongIncrementalBackup_WritesLittleMoreThanIsNew(t *testing.T) {
	for _, name := range []string{"plain", "encrypted"} {
		t.Run(name, func(t *testing.T) {
			withSite(t, func(t *testing.T, s *site) {
				if name == "encrypted" {
					s.addKey()
				}
				s.start()
				s.work(60, 60)
				apitest.Shutdown(t, s.s)
				before := s.files()
				s.start()
				s.work(8, 0)

				var written int64
				for path, size := range s.files() {
					if _, old := before[path]; !old {
						written += size
					}
				}
				if added := int64(8 * 2 * orderBytes); written == 0 || written > added {
					t.Errorf("wrote %d bytes for %d of inputs and results, which compress to at most half", written, added)
				}

				path, index := s.newest()
				s.wantAll(s.restore(path))
				s.wantAll(s.restore(s.backups))
				s.wantIntact()
				list, err := recovery.ListBackups(t.Context(), s.backups, recovery.Options{})
				noError(t, err)
				if got := list[0].Snapshots[1].Bytes; got <= index.Size() {
					t.Errorf("listed %d bytes, want more than the %d of its parts", got, index.Size())
				}
			})
		})
	}
}

func TestLongIncrementalBackup_NeedsItsDirectory(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start()
		s.work(5, 5)
		path, index := s.newest()

		f, err := os.Open(path)
		noError(t, err)
		defer f.Close()
		dir := t.TempDir()
		noError(t, scheduler.Restore(dir, f, ""))
		s.wantAll(apitest.Start(t, scheduler.WithDataDir(dir)))

		data, err := os.ReadFile(path)
		noError(t, err)
		wantMention(t, scheduler.Restore(t.TempDir(), bytes.NewReader(data), ""), scheduler.ErrInvalid, index.Dir, "escapement backup")

		alone := filepath.Join(t.TempDir(), "copied.backup")
		noError(t, os.WriteFile(alone, data, 0o600))
		missing := filepath.Join(filepath.Dir(alone), index.Dir)
		wantMention(t, apitest.ErrOf(recovery.Restore(t.Context(), t.TempDir(), alone, s.options())), scheduler.ErrCorrupt, missing, "escapement backup")
		wantMention(t, apitest.ErrOf(recovery.Verify(t.Context(), alone, s.options())), scheduler.ErrCorrupt, missing)
		noError(t, os.Link(alone, filepath.Join(filepath.Dir(alone), filepath.Base(path))))
		list, err := recovery.ListBackups(t.Context(), filepath.Dir(alone), s.options())
		if noError(t, err); list[0].Snapshots[0].MissingParts != len(index.Parts) || list[0].Snapshots[0].Bytes != int64(len(data)) {
			t.Errorf("listed %+v, want only the index", list[0].Snapshots)
		}
		noError(t, os.CopyFS(missing, os.DirFS(filepath.Join(filepath.Dir(path), index.Dir))))
		s.wantAll(s.restore(alone))

		var whole bytes.Buffer
		noError(t, s.s.Backup(t.Context(), &whole))
		dir = t.TempDir()
		noError(t, scheduler.Restore(dir, &whole, ""))
		s.wantAll(apitest.Start(t, scheduler.WithDataDir(dir)))
	})
}

func TestIncrementalBackup_WaitsForFormatLevel(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start(apitest.WithMaxLevel(2))
		s.work(5, 5)
		for _, path := range glob(t, s.backups+"/*/*.backup") {
			if data, err := os.ReadFile(path); err != nil || !bytes.HasPrefix(data[len(data)-24:], []byte("escapement copy\x01")) {
				t.Errorf("%s is not a backup that earlier releases read: %v", path, err)
			}
		}
	})
}

func TestLongIncrementalBackup_PrunesPartsOfDeletedRuns(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start()
		s.work(10, 0)
		path := s.newestPath()
		kept := filepath.Join(filepath.Dir(path), "year-end")
		noError(t, os.Rename(path, kept))
		leftover := filepath.Join(filepath.Dir(glob(t, s.backups+"/*/*.parts/*")[0]), "unfinished")
		noError(t, os.WriteFile(leftover, []byte("from a crash"), 0o600))

		_, err := s.s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{"echo"}})
		noError(t, err)
		noError(t, s.s.Purge(t.Context()))
		time.Sleep(3 * time.Minute)
		s.wantAll(s.restore(kept))
		apitest.WantErr(t, "deleted run", apitest.ErrOf(s.restore(s.backups).Get(t.Context(), s.finished[0])), scheduler.ErrNotFound)

		noError(t, os.Remove(kept))
		time.Sleep(time.Minute)
		var size int64
		noError(t, filepath.WalkDir(s.backups, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			data, err := os.ReadFile(path)
			if bytes.Contains(data, []byte(order(0))) || path == leftover {
				t.Errorf("%s remains", path)
			}
			if filepath.Dir(path) == filepath.Dir(leftover) {
				size += int64(len(data))
			}
			return err
		}))
		if size > 5*orderBytes/2 {
			t.Errorf("parts of %d bytes remain, which is enough for half of the deleted runs", size)
		}
		s.wantIntact()
	})
}

func TestLongIncrementalBackup_ReplacesCorruptParts(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start()
		s.work(5, 20)
		for _, history := range []bool{false, true} {
			apitest.Shutdown(t, s.s)
			part := s.newestPart(history)
			noError(t, os.Truncate(part, 20))
			report, err := recovery.Verify(t.Context(), s.backups, s.options())
			if apitest.WantErr(t, "Verify", err, scheduler.ErrCorrupt); !strings.Contains(strings.Join(report.Problems, "\n"), part) {
				t.Errorf("problems %q do not name %s", report.Problems, part)
			}

			s.start()
			s.work(0, 0)
			s.wantAll(s.restore(s.newestPath()))
			s.work(0, 0) // the earlier backup may list a part that has changed since
			s.wantIntact()
		}
	})
}

func TestLongIncrementalBackup_RestoresWithoutLostHistoryFile(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start()
		s.work(5, 5)
		noError(t, os.Remove(s.newestPart(true)))
		s.wantAll(s.restore(s.backups)) // from the first backup and the log

		path := s.newestPath()
		dir := t.TempDir()
		report, err := recovery.Restore(t.Context(), dir, path, s.options())
		if noError(t, err); len(report.Problems) != 1 || !strings.Contains(report.Problems[0], ".seg") {
			t.Errorf("problems: %q, want the history file", report.Problems)
		}
		wantText(t, "were not restored: ", report.Warnings...)
		restored := apitest.Start(t, apitest.Quiet, scheduler.WithDataDir(dir))
		apitest.WantEqual(t, "pending runs", apitest.Live(t, restored), 5)
		lost := slices.DeleteFunc(slices.Clone(s.finished), func(id scheduler.RunID) bool { return apitest.ErrOf(restored.Get(t.Context(), id)) == nil })
		if len(lost) == 0 || len(lost) == len(s.finished) {
			t.Errorf("%d of %d runs are unreadable, want one file's runs", len(lost), len(s.finished))
		}
	})
}

func TestLongIncrementalBackup_RotatesKeys(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start()
		s.work(5, 5)
		for _, encrypted := range []bool{false, true} {
			apitest.Shutdown(t, s.s)
			s.addKey()
			s.keys = s.keys[:1] // the earlier key is lost
			s.start()
			if encrypted {
				wantText(t, "which this node lacks", s.s.Health(t.Context()).Reasons...)
			}
			path := s.newestPath()
			s.wantAll(s.restore(path))
			apitest.WantErr(t, "no key", apitest.ErrOf(recovery.Restore(t.Context(), t.TempDir(), path, recovery.Options{})), recovery.ErrKey)
		}

		time.Sleep(3 * time.Minute)
		s.wantIntact()
		for _, path := range glob(t, s.backups+"/*/*.parts/*") {
			if data, err := os.ReadFile(path); err != nil || !bytes.HasPrefix(data, []byte("age-encryption.org/")) {
				t.Errorf("%s is not encrypted: %v", path, err)
			}
		}
	})
}

func TestLongIncrementalBackup_IsDeletedWithItsHistory(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start()
		s.work(5, 5)
		apitest.Shutdown(t, s.s)
		old := s.newestPath()
		s.dir = t.TempDir()
		s.start(scheduler.WithAutoRestore())
		s.wantAll(s.s)

		noError(t, recovery.DeleteHistory(t.Context(), s.backups, filepath.Base(filepath.Dir(old)), recovery.Options{}))
		apitest.WantErr(t, "old history", apitest.ErrOf(os.Stat(filepath.Dir(old))), fs.ErrNotExist)
		s.wantAll(s.restore(s.backups))
	})
}

// The fixture is a backup of format level 3. Never regenerate it.
func TestIncrementalBackup_MatchesGolden(t *testing.T) {
	zipped, err := zip.OpenReader("testdata/incremental3.zip")
	noError(t, err)
	defer zipped.Close()
	dir := t.TempDir()
	noError(t, os.CopyFS(dir, zipped))
	report, err := recovery.Verify(t.Context(), filepath.Join(dir, "golden.backup"), recovery.Options{})
	if noError(t, err); report.FinishedRuns != 3 || report.UnfinishedRuns != 2 {
		t.Errorf("got %+v, want 3 finished and 2 unfinished runs", report)
	}
}

func TestLongIncrementalBackup_SurvivesCleanupByAge(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start()
		s.work(5, 5)
		time.Sleep(10 * time.Minute)
		for _, path := range append(glob(t, s.backups+"/*/*"), glob(t, s.backups+"/*/*.parts/*")...) {
			if info, err := os.Stat(path); err == nil && !info.IsDir() && time.Since(info.ModTime()) > 5*time.Minute {
				t.Errorf("%s is in use, but looks old", path)
			}
		}

		apitest.Shutdown(t, s.s)
		old := time.Now().Add(-time.Hour)
		part := s.newestPart(true)
		noError(t, os.Chtimes(part, old, old))
		s.start()
		if info, err := os.Stat(part); err != nil || time.Since(info.ModTime()) > 5*time.Minute {
			t.Errorf("a part of the newest backup still looks old: %v", err)
		}
	})
}

func TestLongIncrementalBackup_CanBeTurnedOff(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start(scheduler.WithSelfContainedBackups())
		s.work(5, 5)
		alone := filepath.Join(t.TempDir(), "copied.backup")
		noError(t, os.Rename(s.newestPath(), alone))
		s.wantAll(s.restore(alone))
	})
}

func TestLongRestore_WarnsOfPurgedRuns(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start()
		s.work(2, 0)
		opts := s.options()
		opts.At = time.Now()
		time.Sleep(time.Second)
		noError(t, apitest.ErrOf(s.s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{"echo"}})))
		noError(t, s.s.Purge(t.Context()))
		apitest.Shutdown(t, s.s)
		report, err := recovery.Restore(t.Context(), t.TempDir(), s.backups, opts)
		noError(t, err)
		wantText(t, "the cluster purged data", report.Warnings...)
	})
}

func TestLongRestoreAt_LogsPurgedRunsAtFirstStart(t *testing.T) {
	withSite(t, func(t *testing.T, s *site) {
		s.start()
		s.work(2, 0)
		var file bytes.Buffer
		noError(t, s.s.Backup(t.Context(), &file))
		beforeDeletion := time.Now()
		time.Sleep(time.Second)
		noError(t, apitest.ErrOf(s.s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{"echo"}})))
		noError(t, s.s.Purge(t.Context()))
		apitest.Shutdown(t, s.s)

		for _, c := range []struct {
			restore func(dir string) error
			text    string
			want    int
		}{
			{func(dir string) error { return scheduler.Restore(dir, &file, "") }, "any runs that were deleted or purged after", 1},
			{func(dir string) error { return scheduler.RestoreAt(dir, s.backups, beforeDeletion, "") }, "the cluster purged data", 1},
			{func(dir string) error { return scheduler.RestoreAt(dir, s.backups, time.Time{}, "") }, "restored backup", 0},
		} {
			dir := t.TempDir()
			noError(t, c.restore(dir))
			var log apitest.LogBuffer
			for range 2 {
				apitest.Shutdown(t, apitest.Start(t, scheduler.WithDataDir(dir), log.Capture(slog.LevelWarn)))
				apitest.WantEqual(t, c.text, log.CountLines(c.text), c.want)
			}
		}
	})
}
