//go:build unix

package outboxtest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "modernc.org/sqlite"

	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/outbox"
)

// A server is a temporary database, reachable only through its directory.
type server struct {
	database outbox.Database
	driver   string
	dsn      string
	dir      string
	prepare  []string // initialization command, if any
	serve    []string // server command; nil for SQLite
	quit     syscall.Signal
	process  *os.Process
	ended    chan struct{} // closed when the process exits
}

// kinds lists the supported databases.
var kinds = []struct {
	name string
	make func(dir string) (*server, error)
}{{"Postgres", postgres}, {"MySQL", mariadb}, {"SQLite", sqlite}}

func postgres(dir string) (*server, error) {
	initdb, serve := findProgram("initdb"), findProgram("postgres")
	if initdb == "" || serve == "" {
		return nil, fmt.Errorf("%w; on Debian, install postgresql", exec.ErrNotFound)
	}
	data := filepath.Join(dir, "data")
	return &server{
		database: outbox.Postgres, driver: "pgx", dsn: "host=" + dir + " user=escapement dbname=postgres",
		prepare: []string{initdb, "-D", data, "-U", "escapement", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync"},
		serve:   []string{serve, "-D", data, "-k", dir, "-h", "", "-c", "max_connections=50"},
		quit:    syscall.SIGQUIT, // SIGKILL would leak shared memory
	}, nil
}

func mariadb(dir string) (*server, error) {
	install, serve := findProgram("mariadb-install-db"), findProgram("mariadbd")
	if install == "" || serve == "" {
		return nil, fmt.Errorf("%w; on Debian, install mariadb-server", exec.ErrNotFound)
	}
	data, socket := filepath.Join(dir, "data"), filepath.Join(dir, "socket")
	return &server{
		database: outbox.MySQL, driver: "mysql", dsn: "root@unix(" + socket + ")/mysql",
		prepare: []string{install, "--no-defaults", "--datadir=" + data, "--auth-root-authentication-method=normal", "--skip-test-db"},
		serve: []string{
			serve, "--no-defaults", "--datadir=" + data, "--socket=" + socket, "--pid-file=" + filepath.Join(dir, "pid"), "--skip-networking",
			"--log-bin=binlog", "--server-id=1",
		},
		quit: syscall.SIGKILL,
	}, nil
}

func sqlite(dir string) (*server, error) {
	return &server{
		database: outbox.SQLite, driver: "sqlite",
		dsn: "file:" + filepath.Join(dir, "app.db") + "?_pragma=busy_timeout(10000)&_pragma=journal_mode(wal)&_pragma=synchronous(full)&_txlock=immediate",
	}, nil
}

// findProgram searches PATH and the Debian and Homebrew locations, returning "" on failure.
func findProgram(name string) string {
	if path, err := exec.LookPath(name); err == nil {
		return path
	}
	for _, pattern := range []string{"/usr/lib/postgresql/*/bin/", "/usr/sbin/", "/opt/homebrew/opt/postgresql*/bin/"} {
		if found, err := filepath.Glob(pattern + name); err == nil && len(found) > 0 {
			return slices.Max(found)
		}
	}
	return ""
}

// newServer initializes and starts a database.
func newServer(begin func(dir string) (*server, error)) (s *server, err error) {
	// t.TempDir may be too long for a socket path, and other users cannot enter it.
	dir, err := os.MkdirTemp("", "outbox")
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			os.RemoveAll(dir)
		}
	}()
	if s, err = begin(dir); err != nil {
		return nil, err
	}
	s.dir = dir
	if s.serve == nil {
		return s, nil
	}

	as, err := unprivileged()
	if err != nil {
		return nil, err
	}
	if as != nil {
		if err := os.Chown(dir, int(as.Uid), int(as.Gid)); err != nil {
			return nil, err
		}
	}
	if s.prepare != nil {
		if out, err := s.command(s.prepare, as).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("%v: %w: %s", s.prepare, err, out)
		}
	}
	return s, s.start()
}

// unprivileged returns non-root credentials if needed, since the servers reject root.
func unprivileged() (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil //nolint:nilnil // nil selects the current user
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		return nil, err
	}
	uid, err := strconv.ParseUint(nobody.Uid, 10, 32)
	if err != nil {
		return nil, err
	}
	gid, err := strconv.ParseUint(nobody.Gid, 10, 32)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, err
}

func (s *server) command(args []string, as *syscall.Credential) *exec.Cmd {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "HOME="+s.dir, "LC_ALL=C")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: as}
	return cmd
}

// start starts the server and waits until it responds. It retries while a killed
// predecessor is still exiting.
func (s *server) start() error {
	if s.serve == nil {
		return nil
	}
	as, err := unprivileged()
	if err != nil {
		return err
	}
	log, err := os.OpenFile(filepath.Join(s.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	db, err := sql.Open(s.driver, s.dsn)
	if err != nil {
		return err
	}
	defer db.Close()

	for end := time.Now().Add(hangTimeout); time.Now().Before(end); {
		cmd := s.command(s.serve, as)
		cmd.Stdout, cmd.Stderr = log, log
		if err := cmd.Start(); err != nil {
			return err
		}
		ended := make(chan struct{})
		go func() { // exits with the server
			defer close(ended)
			_ = cmd.Wait()
		}()
		s.process, s.ended = cmd.Process, ended

		for alive := true; alive && time.Now().Before(end); {
			if err = db.Ping(); err == nil {
				return nil
			}
			select {
			case <-ended:
				alive = false
			case <-time.After(20 * time.Millisecond):
			}
		}
	}
	s.end(s.quit)
	text, _ := os.ReadFile(log.Name())
	return fmt.Errorf("%s failed to start: %w\n%s", s.driver, err, text)
}

// end signals the server and waits for it to exit.
func (s *server) end(by syscall.Signal) {
	if s.process != nil {
		_ = s.process.Signal(by)
		<-s.ended
	}
}

// close stops the server and deletes its directory.
func (s *server) close() {
	s.end(s.quit)
	os.RemoveAll(s.dir)
}

// hangTimeout is a generous deadline that only detects hangs.
const hangTimeout = 5 * time.Minute

// servers holds the shared server of each kind.
var servers = struct {
	sync.Mutex
	started map[string]*server
	faults  map[string]error
}{started: make(map[string]*server), faults: make(map[string]error)}

func shared(tb testing.TB, name string, begin func(dir string) (*server, error)) *server {
	tb.Helper()
	servers.Lock()
	defer servers.Unlock()
	if servers.started[name] == nil && servers.faults[name] == nil {
		servers.started[name], servers.faults[name] = newServer(begin)
	}
	if err := servers.faults[name]; errors.Is(err, exec.ErrNotFound) {
		prereq.Missing(tb, "%v", err)
	} else if err != nil {
		tb.Fatal(err)
	}
	return servers.started[name]
}

// A fixture is a Box with its own tables.
type fixture struct {
	*outbox.Box
	table  string
	db     *sql.DB
	server *server
}

// forEachDatabase runs a test against each installed database.
func forEachDatabase(t *testing.T, f func(t *testing.T, p *fixture)) {
	for _, kind := range kinds {
		t.Run(kind.name, func(t *testing.T) { f(t, newFixture(t, shared(t, kind.name, kind.make))) })
	}
}

var tables atomic.Int64 // number of fixtures created

func newFixture(tb testing.TB, s *server, opts ...outbox.Option) *fixture {
	tb.Helper()
	table := fmt.Sprint("box_", tables.Add(1))
	p := &fixture{outbox.New(s.database, append(opts, outbox.Table(table))...), table, s.open(tb, ""), s}
	if err := p.Migrate(tb.Context(), p.db); err != nil {
		tb.Fatal(err)
	}
	return p
}

// open connects to the server until the test ends. params is appended to the DSN.
func (s *server) open(tb testing.TB, params string) *sql.DB {
	tb.Helper()
	db, err := sql.Open(s.driver, s.dsn+params)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { db.Close() })
	return db
}

// write calls f with a transaction, and commits it.
func (p *fixture) write(tb testing.TB, f func(ctx context.Context, tx *sql.Tx) error) {
	tb.Helper()
	tx, err := p.db.BeginTx(tb.Context(), nil)
	if err != nil {
		tb.Fatal(err)
	}
	defer tx.Rollback()
	if err := errors.Join(f(tb.Context(), tx), tx.Commit()); err != nil {
		tb.Fatal(err)
	}
}

// rows counts the undelivered rows.
func (p *fixture) rows(tb testing.TB) (n int) {
	tb.Helper()
	if err := p.db.QueryRowContext(tb.Context(), "SELECT count(*) FROM "+p.table).Scan(&n); err != nil {
		tb.Fatal(err)
	}
	return n
}

func TestMain(m *testing.M) {
	if role := os.Getenv(roleVar); role != "" {
		os.Exit(runChild(role))
	}
	code := m.Run()
	for _, s := range servers.started {
		if s != nil {
			s.close()
		}
	}
	os.Exit(code)
}
