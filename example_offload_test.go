package scheduler_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// Blobs is a codec that keeps large payloads out of the scheduler's storage. A real one
// needs storage that every node and worker can reach, such as a bucket, and must keep
// each blob for as long as runs and backups are retained.
type Blobs struct{ dir *os.Root }

func (b Blobs) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	if len(plain) <= 16<<10 {
		return append([]byte("inline:"), plain...), nil
	}
	// A workflow encodes a step's input on every replay, so name the blob by its content.
	name := fmt.Sprintf("%x", sha256.Sum256(plain))
	if _, err := b.dir.Stat(name); err == nil {
		return []byte("blob:" + name), nil
	}
	temp := scheduler.NewRunID().String()
	if err := b.dir.WriteFile(temp, plain, 0o600); err != nil {
		return nil, err
	}
	return []byte("blob:" + name), b.dir.Rename(temp, name)
}

func (b Blobs) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	kind, rest, _ := strings.Cut(string(data), ":")
	if kind == "blob" {
		return b.dir.ReadFile(rest)
	}
	return []byte(rest), nil
}

// The payload limit applies after the codec, so a codec can offload large inputs.
func ExampleWithCodec_largePayloads() {
	path, err := os.MkdirTemp("", "blobs")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(path)
	dir, err := os.OpenRoot(path)
	if err != nil {
		panic(err)
	}
	defer dir.Close()

	Count := scheduler.NewTask[string, int]("count", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(
		scheduler.WithCodec(Blobs{dir}),
		scheduler.WithHandler(Count, func(_ context.Context, text string) (int, error) { return len(strings.Fields(text)), nil }),
	)
	defer s.Shutdown(ctx)

	run, err := Count.Enqueue(ctx, s, strings.Repeat("word ", 1_000_000))
	if err != nil {
		panic(err)
	}
	fmt.Println(run.Wait(ctx))

	// Output:
	// 1000000 <nil>
}
