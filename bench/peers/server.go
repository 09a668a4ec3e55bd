package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5/pgxpool"
)

// A databaseServer is a database process that listens only on a Unix socket.
type databaseServer struct {
	process *os.Process
	exited  chan struct{}
	standby *databaseServer // may be nil
}

func startServer(ctx context.Context, cmd *exec.Cmd, ready func() bool) (*databaseServer, error) {
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	s := &databaseServer{process: cmd.Process, exited: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // an early exit is reported below, or fails the workload
		close(s.exited)
	}()

	err := poll(ctx, func() (bool, error) {
		select {
		case <-s.exited:
			return false, fmt.Errorf("%s exited: %s", cmd.Path, &output)
		default:
			return ready(), nil
		}
	})
	if err != nil {
		s.stop()
		return nil, err
	}
	return s, nil
}

func (s *databaseServer) stop() {
	_ = s.process.Signal(os.Interrupt) // fails only if it has exited
	<-s.exited
	if s.standby != nil {
		s.standby.stop()
	}
}

// memory returns the anonymous and shared memory of the server and its child
// processes in bytes, or 0 for a nil server. Shared pages count once.
func (s *databaseServer) memory() (total float64) {
	if s == nil {
		return 0
	}
	pid := float64(s.process.Pid)
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, p := range processes {
		if procField(p+"/status", "Pid") == pid || procField(p+"/status", "PPid") == pid {
			total += 1024 * (procField(p+"/smaps_rollup", "Pss_Anon") + procField(p+"/smaps_rollup", "Pss_Shmem"))
		}
	}
	return total
}

// procField returns a numeric field of a /proc file, or 0 if the process has exited.
func procField(path, name string) (value float64) {
	text, _ := os.ReadFile(path)
	_, rest, _ := strings.Cut(string(text), "\n"+name+":")
	_, _ = fmt.Sscan(rest, &value)
	return value
}

func redisSocket(dir string) string { return filepath.Join(dir, "redis.sock") }

func startRedis(ctx context.Context, dir string) (*databaseServer, error) {
	cmd := exec.Command("redis-server", "--port", "0", "--unixsocket", redisSocket(dir), "--dir", dir,
		"--save", "", "--appendonly", "yes", "--appendfsync", "always")
	return startServer(ctx, cmd, func() bool {
		conn, err := net.Dial("unix", redisSocket(dir))
		return err == nil && conn.Close() == nil
	})
}

func postgresDSN(dir string) string {
	return fmt.Sprintf("host='%s' port=5432 user=postgres dbname=postgres pool_max_conns=32", dir)
}

// postgresProgram returns the path of a PostgreSQL server program. Debian installs
// them outside the PATH.
func postgresProgram(name string) string {
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name); len(found) > 0 {
		return found[len(found)-1]
	}
	return name
}

// postgresCommands returns a function that creates commands for the data directory
// called name in dir.
func postgresCommands(dir, name string) (func(program string, args ...string) *exec.Cmd, error) {
	owner, err := unprivilegedOwner(dir)
	return func(program string, args ...string) *exec.Cmd {
		cmd := exec.Command(postgresProgram(program), append(args, "-D", name)...)
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Credential: owner}
		return cmd
	}, err
}

func postgresSettings(dir string, port int) []string {
	return []string{
		"-k", dir, "--port=" + strconv.Itoa(port), "--listen_addresses=",
		"--shared_buffers=1GB", "--max_wal_size=4GB", "--random_page_cost=1.1", "--jit=off",
	}
}

// prepare runs a command that creates a data directory, and then syncs all files at once.
func prepare(cmd *exec.Cmd) error {
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", cmd.Path, err, output)
	}
	syscall.Sync()
	return nil
}

func startPostgres(ctx context.Context, dir string) (*databaseServer, error) {
	command, err := postgresCommands(dir, "data")
	if err != nil {
		return nil, err
	}
	if err := prepare(command("initdb", "--username=postgres", "--auth=trust", "--no-locale", "--encoding=UTF8", "--no-sync")); err != nil {
		return nil, err
	}

	pool, err := pgxpool.New(ctx, postgresDSN(dir))
	if err != nil {
		return nil, err
	}
	defer pool.Close()
	return startServer(ctx, command("postgres", postgresSettings(dir, 5432)...), func() bool { return pool.Ping(ctx) == nil })
}

// unprivilegedOwner returns the credentials with which to start PostgreSQL, which
// cannot run as root. If this process is root, it makes the postgres user the owner
// of dir and returns that user. Otherwise it returns nil.
func unprivilegedOwner(dir string) (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	u, err := user.Lookup("postgres")
	if err != nil {
		return nil, err
	}
	uid, _ := strconv.Atoi(u.Uid) // always numeric on Unix
	gid, _ := strconv.Atoi(u.Gid)
	err = errors.Join(os.Chmod(filepath.Dir(dir), 0o711), os.Chown(dir, uid, gid))
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, err
}
