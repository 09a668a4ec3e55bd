package boltstore

import (
	"errors"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/store"
)

type runDecodeBuffer struct {
	runs   []store.Run
	inputs []byte // backs the runs' inputs
}

var errScanStopped = errors.New("scan of stored runs was stopped by its caller")

// scanLiveRuns implements [store.Image].ScanRuns. Decoding dominates a restart with a
// large backlog, so a goroutine decodes one batch ahead, reusing its buffers.
func scanLiveRuns(s *Store, index uint64) func(func(*store.Run) error) error {
	return func(yield func(*store.Run) error) error {
		batches, stop := make(chan *runDecodeBuffer), make(chan struct{})
		var decoder sync.WaitGroup
		var decodeErr error
		decoder.Go(func() {
			defer close(batches)
			decodeErr = decodeRuns(s, index, batches, stop)
		})
		defer decoder.Wait()
		defer close(stop)

		for b := range batches {
			for i := range b.runs {
				if err := yield(&b.runs[i]); err != nil {
					return err
				}
			}
		}
		return decodeErr
	}
}

// decodeRuns sends the unfinished runs in batches to out, which must be unbuffered,
// until stop is closed. A batch is valid until the next is received. decodeRuns
// fails if the database is no longer at the given log index.
func decodeRuns(s *Store, index uint64, out chan<- *runDecodeBuffer, stop <-chan struct{}) error {
	var reader runReader
	var block []encodedRun
	current, previous := new(runDecodeBuffer), new(runDecodeBuffer)
	blocks := iterateRows(s, index, runsBucket, func(key, row []byte) (_ struct{}, err error) {
		if block, err = decodeBlock(block[:0], runsBucket, key, row); err == nil {
			err = current.add(&reader, block)
		}
		return struct{}{}, err
	})

	return blocks(func(struct{}) error {
		if len(current.runs) == 0 { // this transaction's blocks were already sent
			return nil
		}
		select {
		case out <- current:
		case <-stop:
			return errScanStopped
		}
		current, previous = previous, current
		current.runs, current.inputs = current.runs[:0], current.inputs[:0]
		return nil
	})
}

func (b *runDecodeBuffer) add(reader *runReader, block []encodedRun) error {
	reader.decodeSpecs(block)
	for i := range block {
		// The decoder copies an input into the spare capacity of Run.Input.
		b.inputs = slices.Grow(b.inputs, len(block[i].body))
		b.runs = append(b.runs, store.Run{Input: b.inputs[len(b.inputs):]})
		r := &b.runs[len(b.runs)-1]
		if err := reader.readInto(r, runsBucket, &block[i]); err != nil {
			return err
		}
		if b.inputs = b.inputs[:len(b.inputs)+len(r.Input)]; len(r.Input) == 0 {
			r.Input = nil
		}
	}
	return nil
}
