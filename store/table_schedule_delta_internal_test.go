package store

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestScheduleTemplate_RestoresAnyRow(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	var buf []byte
	for range 500 {
		row := make([]byte, 1+rng.IntN(600))
		template := &scheduleTemplate{row: string(row)}
		changes := rng.IntN(1 << rng.IntN(11))
		for range changes {
			row[rng.IntN(len(row))] = byte(rng.Uint32())
		}

		delta := template.appendDelta(nil, row)
		buf = template.restore(buf, string(delta))
		if !bytes.Equal(buf, row) || len(delta) > 4*changes {
			t.Fatalf("%d changes took %d bytes: got %x, want %x", changes, len(delta), buf, row)
		}
	}
}
