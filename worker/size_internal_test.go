package worker

import (
	"testing"
	"unsafe"
)

// There may be a million executions, and the next size class is 288 bytes.
func TestExecution_FitsIn256Bytes(t *testing.T) {
	if size := unsafe.Sizeof(Execution{}); unsafe.Sizeof(uintptr(0)) == 8 && size > 256 {
		t.Errorf("an Execution has %d bytes", size)
	}
}
