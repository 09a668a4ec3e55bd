package exec

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/user"
	"strconv"
	"strings"
	"syscall"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// A sandbox is the user and parent cgroup that a command runs under.
type sandbox struct {
	credential   *syscall.Credential // nil for the current user
	cgroupParent string              // parent cgroup directory; "" if unavailable
}

func newSandbox(p *Program) (s sandbox, err error) {
	s.cgroupParent = ownCgroup()
	var limits error
	if p.Limits != (Limits{}) {
		s.cgroupParent, limits = limitingCgroup(p.Limits)
	}
	s.credential, err = findUser(p.User)
	return s, errors.Join(err, limits)
}

// findUser returns the credential needed to run a program as the named user. It returns
// nil if no change of user is needed: name is empty, or names this process's own user.
// If this process runs as root, an empty name is an error.
func findUser(name string) (*syscall.Credential, error) {
	own := os.Geteuid()
	if name == "" {
		if own == 0 {
			return nil, fmt.Errorf("%w; set Program.User: %w", bridge.ErrUserRequired, scheduler.ErrInvalid)
		}
		return nil, nil
	}

	c, err := credential(name)
	switch {
	case err != nil:
		return nil, fmt.Errorf("user %q: %w: %w", name, scheduler.ErrInvalid, err)
	case int(c.Uid) == own:
		return nil, nil
	case own != 0:
		return nil, fmt.Errorf("user %q: only root can execute a program as another user: %w", name, scheduler.ErrInvalid)
	}
	return c, nil
}

// credential looks up a user. Numeric IDs such as "1000:1000" need not exist.
func credential(name string) (*syscall.Credential, error) {
	u, err := user.Lookup(name)
	if err != nil {
		uid, gid, _ := strings.Cut(name, ":")
		if _, numbers := strconv.ParseUint(uid, 10, 32); numbers != nil {
			return nil, err
		}
		gid = cmp.Or(gid, uid)
		u = &user.User{Uid: uid, Gid: gid}
	}

	ids := []string{u.Uid, u.Gid}
	if u.Username != "" {
		groups, err := u.GroupIds()
		if err != nil {
			return nil, err
		}
		ids = append(ids, groups...)
	}
	numbers := make([]uint32, len(ids))
	for i, id := range ids {
		n, err := strconv.ParseUint(id, 10, 32)
		if err != nil {
			return nil, err
		}
		numbers[i] = uint32(n)
	}
	return &syscall.Credential{Uid: numbers[0], Gid: numbers[1], Groups: numbers[2:]}, nil
}

func (s *sandbox) chown(dir string) error {
	if s.credential == nil {
		return nil
	}
	return os.Chown(dir, int(s.credential.Uid), int(s.credential.Gid))
}
