package from_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	ConvertVideo = scheduler.NewTask[string, string]("video.convert", scheduler.Timeout(time.Minute))
	Download     = scheduler.NewTask[string, LocalFile]("video.download", scheduler.Timeout(time.Hour))
	Encode       = scheduler.NewTask[string, string]("video.encode", scheduler.Timeout(time.Hour))
)

type LocalFile struct{ Host, Path string }

func videoWorker(host string) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithLabel("host", host),
		scheduler.WithHandler(Download, func(ctx context.Context, url string) (LocalFile, error) {
			path, err := download(ctx, url)
			return LocalFile{Host: host, Path: path}, err
		}),
		scheduler.WithHandler(Encode, func(context.Context, string) (string, error) { return host, nil }),
		scheduler.WithHandler(ConvertVideo, convertVideo),
	}
}

// download takes long enough that its workflow is suspended and replayed.
func download(ctx context.Context, url string) (string, error) {
	select {
	case <-time.After(70 * time.Second):
		return "downloads/" + url, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func convertVideo(ctx context.Context, url string) (string, error) {
	file, err := Download.Step(ctx, "download", url).Wait(ctx)
	if err != nil {
		return "", err
	}
	return Encode.Step(ctx, "encode", file.Path,
		scheduler.Requires("host", file.Host), scheduler.TotalTimeout(time.Hour)).Wait(ctx)
}

func TestConvertVideo_KeepsStepsOnOneWorker(t *testing.T) {
	apitest.RunSimCluster(t, videoWorker, func(w *apitest.SimCluster) {
		t, ctx, s := w.T, w.Timeout(time.Hour), w.Nodes[w.Leader()]
		time.Sleep(time.Second) // until every node's worker has connected
		for i := range 12 {
			_, err := ConvertVideo.Enqueue(ctx, s, fmt.Sprint(i, ".mp4"))
			apitest.NoError(t, err)
		}
		time.Sleep(75 * time.Second)

		hosts := make(map[string]bool)
		for step, err := range s.Runs(ctx, scheduler.RunFilter{Tasks: []string{Download.Name()}}) {
			apitest.NoError(t, err)
			file, err := Download.Future(s, step.ID).Wait(ctx)
			apitest.NoError(t, err)
			got, err := ConvertVideo.Future(s, step.Parent).Wait(ctx)
			if err != nil || got != file.Host {
				t.Errorf("%s was encoded on %q with error %v, want on %q", file.Path, got, err, file.Host)
			}
			hosts[file.Host] = true
		}
		if len(hosts) < 2 {
			t.Errorf("downloads ran on %v, want several hosts", hosts)
		}
	})
}
