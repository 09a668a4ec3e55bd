package worker

import (
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestResourceAllocator_AssignsDistinctUnits(t *testing.T) {
	p := &Pool{resources: newUnits([]store.Use{{Name: "gpu", N: 64}, {Name: "memory_mb", N: 1000}})}
	attempt := func(fence uint64, uses ...store.Use) *Execution {
		return &Execution{pool: p, fence: fence, run: &store.Run{Spec: &store.Spec{Uses: uses}}}
	}

	big := attempt(1, store.Use{Name: "gpu", N: 60}, store.Use{Name: "memory_mb", N: 600})
	small := attempt(2, store.Use{Name: "gpu", N: 4})
	late := attempt(3, store.Use{Name: "gpu", N: 1})
	heavy := attempt(4, store.Use{Name: "memory_mb", N: 500})
	if !p.resources.take(big) || !p.resources.take(small) {
		t.Fatal("take failed despite free capacity")
	}
	if got := small.Units("gpu"); !slices.Equal(got, []int{60, 61, 62, 63}) {
		t.Errorf("units of the second: %v", got)
	}
	if got := big.Units("memory_mb"); got != nil {
		t.Errorf("Units of a large resource = %v, want nil", got)
	}
	if p.resources.take(late) || p.resources.take(heavy) {
		t.Error("take overcommitted a resource")
	}

	p.resources.drop(big)
	if !p.resources.take(late) || !p.resources.take(heavy) {
		t.Error("freed resources were not reusable")
	}
	if got := late.Units("gpu"); !slices.Equal(got, []int{0}) {
		t.Errorf("units of the last: %v", got)
	}
	if p.resources.take(attempt(5, store.Use{Name: "ffmpeg", N: 1})) {
		t.Error("a resource that the worker does not have was given")
	}
}
