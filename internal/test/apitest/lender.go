package apitest

import (
	"runtime"
	"sync"
	"unsafe"
	"weak"
)

// A Lender passes arguments as a web framework such as Fiber does: they point into
// buffers that are overwritten after the call. It is safe for concurrent use.
type Lender struct {
	mu       sync.Mutex
	lent     [][]byte
	returned []returnedBuffer
}

type returnedBuffer struct {
	text   string
	memory weak.Pointer[byte]
}

// Bytes returns text in a buffer that is valid until [Lender.Overwrite].
func (l *Lender) Bytes(text string) []byte {
	const minSize = 32 // the runtime frees smaller objects only in groups
	buffer := append(make([]byte, 0, max(len(text), minSize)), text...)

	l.mu.Lock()
	defer l.mu.Unlock()
	l.lent = append(l.lent, buffer)
	return buffer
}

// Text is like [Lender.Bytes] for a string.
func (l *Lender) Text(text string) string {
	return unsafe.String(unsafe.SliceData(l.Bytes(text)), len(text))
}

// Overwrite fills every buffer that was lent with "#".
func (l *Lender) Overwrite() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, buffer := range l.lent {
		l.returned = append(l.returned, returnedBuffer{string(buffer), weak.Make(unsafe.SliceData(buffer))})
		for i := range buffer {
			buffer[i] = '#'
		}
	}
	l.lent = nil
}

// Retained returns the former text of the overwritten buffers that are still reachable,
// as from a cache. It reports each only once.
func (l *Lender) Retained() (texts []string) {
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its values for one more cycle

	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.returned {
		if b.memory.Value() != nil {
			texts = append(texts, b.text)
		}
	}
	l.returned = nil
	return texts
}
