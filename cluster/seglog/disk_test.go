package seglog_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"

	"github.com/escapement-go/scheduler/cluster/seglog"
)

// disk is an in-memory directory that tracks durability. It can fill up, and can
// fail or lose power at any write.
type disk struct {
	mu      sync.Mutex
	names   map[string]*inode
	durable map[string]*inode
	renames []func(map[string]*inode) // unsynced directory changes, in order
	locked  bool

	ops      int  // mutating operations so far
	dieAt    int  // operation that loses power, or -1
	failAt   int  // operation that fails, or -1
	broken   bool // operations after failAt also fail
	capacity int  // bytes; 0 is unlimited
	powered  bool

	canAllocate bool // the file system supports Allocate
}

type inode struct {
	written, durable []byte
	dirty            map[int]bool // sectors
}

const sector = 512

var (
	errPower = errors.New("power lost")
	errDead  = fmt.Errorf("%w before", errPower)
	errDisk  = errors.New("input/output error")
	errFull  = fmt.Errorf("write: %w", syscall.ENOSPC)
)

func newDisk() *disk {
	return &disk{
		names: make(map[string]*inode), durable: make(map[string]*inode),
		dieAt: -1, failAt: -1, powered: true,
	}
}

// op counts an operation. It may take partial effect with errPower, but not with errDead.
func (d *disk) op() error {
	if !d.powered {
		return errDead
	}
	n := d.ops
	d.ops++
	switch {
	case n == d.dieAt:
		d.powered = false
		return errPower
	case n == d.failAt, d.broken && d.failAt >= 0 && n > d.failAt:
		return errDisk
	}
	return nil
}

// afterPowerLoss returns the disk after a reboot. pick selects the surviving
// unsynced sectors, and a random prefix of directory changes survives.
func (d *disk) afterPowerLoss(r *rand.Rand, pick func(sector int) bool) *disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.powered = false
	names := maps.Clone(d.durable)
	for _, change := range d.renames[:r.IntN(len(d.renames)+1)] {
		change(names)
	}
	next := newDisk()
	for name, node := range names {
		b := slices.Clone(node.durable)
		for _, at := range slices.Sorted(maps.Keys(node.dirty)) {
			if !pick(at) {
				continue
			}
			end := min((at+1)*sector, len(node.written))
			if end > len(b) {
				b = append(b, make([]byte, end-len(b))...)
			}
			copy(b[at*sector:end], node.written[at*sector:end])
		}
		next.put(name, b)
	}
	return next
}

// put creates a durable file.
func (d *disk) put(name string, b []byte) {
	n := &inode{written: b, durable: slices.Clone(b), dirty: make(map[int]bool)}
	d.names[name], d.durable[name] = n, n
}

// clone returns a copy in which all writes are durable.
func (d *disk) clone() *disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := newDisk()
	for name, node := range d.names {
		next.put(name, slices.Clone(node.written))
	}
	return next
}

func (d *disk) change(do func(map[string]*inode)) error {
	err := d.op()
	if err == nil || err == errPower { //nolint:errorlint // errDead wraps it
		do(d.names)
		d.renames = append(d.renames, do)
	}
	return err
}

type lock struct{ d *disk }

func (l lock) Close() error {
	l.d.mu.Lock()
	defer l.d.mu.Unlock()
	l.d.locked = false
	return nil
}

func (d *disk) Lock() (io.Closer, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.locked {
		return nil, seglog.ErrInUse
	}
	d.locked = true
	return lock{d}, nil
}

func (d *disk) List() ([]string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(maps.Keys(d.names)), nil
}

func (d *disk) Create(name string) (seglog.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if node, ok := d.names[name]; ok {
		if err := d.op(); err != nil {
			return nil, err
		}
		node.written, node.durable = nil, nil
		clear(node.dirty)
		return &handle{d: d, node: node}, nil
	}
	node := &inode{dirty: make(map[int]bool)}
	return &handle{d: d, node: node}, d.change(func(names map[string]*inode) { names[name] = node })
}

func (d *disk) Open(name string) (seglog.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	node, ok := d.names[name]
	if !ok {
		return nil, fmt.Errorf("open %s: %w", name, fs.ErrNotExist)
	}
	return &handle{d: d, node: node}, nil
}

func (d *disk) Rename(from, to string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.names[from] == nil {
		return fmt.Errorf("rename %s: %w", from, fs.ErrNotExist)
	}
	return d.change(func(names map[string]*inode) {
		if node, ok := names[from]; ok {
			names[to] = node
			delete(names, from)
		}
	})
}

func (d *disk) Remove(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.names[name] == nil {
		return fmt.Errorf("remove %s: %w", name, fs.ErrNotExist)
	}
	return d.change(func(names map[string]*inode) { delete(names, name) })
}

func (d *disk) Sync() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.op(); err != nil {
		return err
	}
	d.durable, d.renames = maps.Clone(d.names), nil
	return nil
}

// handle is an open file.
type handle struct {
	d      *disk
	node   *inode
	closed bool
}

func (h *handle) ReadAt(b []byte, off int64) (int, error) {
	h.d.mu.Lock()
	defer h.d.mu.Unlock()
	if h.closed {
		return 0, fs.ErrClosed
	}
	if off >= int64(len(h.node.written)) {
		return 0, io.EOF
	}
	n := copy(b, h.node.written[off:])
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

// WriteAt writes everything on power loss, and about half, in whole pages, on failure.
func (h *handle) WriteAt(b []byte, off int64) (int, error) {
	h.d.mu.Lock()
	defer h.d.mu.Unlock()
	if h.closed {
		return 0, fs.ErrClosed
	}
	err := h.d.op()
	switch {
	case errors.Is(err, errDead):
		return 0, err
	case errors.Is(err, errDisk):
		b = b[:max(0, (int(off)+len(b)/2)&^4095-int(off))]
	case err == nil && h.d.capacity > 0 && int(off)+len(b) > len(h.node.written) && h.d.sizeLocked()+len(b) > h.d.capacity:
		return 0, errFull
	}
	if grow := int(off) + len(b) - len(h.node.written); grow > 0 && len(b) > 0 {
		h.node.written = append(h.node.written, make([]byte, grow)...)
	}
	copy(h.node.written[min(int(off), len(h.node.written)):], b)
	for at := int(off) / sector; at*sector < int(off)+len(b); at++ {
		h.node.dirty[at] = true
	}
	return len(b), err
}

// Allocate is indistinguishable from writing zeros, including after a power loss.
func (h *handle) Allocate(off, n int64) error {
	if !h.d.canAllocate {
		return errors.ErrUnsupported
	}
	_, err := h.WriteAt(make([]byte, n), off)
	return err
}

func (d *disk) sizeLocked() (n int) {
	for _, node := range d.names {
		n += len(node.written)
	}
	return n
}

// Sync mimics Linux: after a failure, dirty pages stay readable and are marked
// clean, but never become durable.
func (h *handle) Sync() error {
	h.d.mu.Lock()
	defer h.d.mu.Unlock()
	if h.closed {
		return fs.ErrClosed
	}
	err := h.d.op()
	if errors.Is(err, errPower) {
		return err
	}
	if err == nil {
		if grow := len(h.node.written) - len(h.node.durable); grow > 0 {
			h.node.durable = append(h.node.durable, make([]byte, grow)...)
		}
		for at := range h.node.dirty {
			end := min((at+1)*sector, len(h.node.written))
			copy(h.node.durable[at*sector:end], h.node.written[at*sector:end])
		}
	}
	clear(h.node.dirty)
	return err
}

func (h *handle) Size() (int64, error) {
	h.d.mu.Lock()
	defer h.d.mu.Unlock()
	if h.closed {
		return 0, fs.ErrClosed
	}
	return int64(len(h.node.written)), nil
}

func (h *handle) Close() error {
	h.d.mu.Lock()
	defer h.d.mu.Unlock()
	if h.closed {
		return fs.ErrClosed
	}
	h.closed = true
	return nil
}
