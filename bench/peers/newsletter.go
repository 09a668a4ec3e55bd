package main

import (
	"context"
	"math/rand/v2"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

const (
	mailSlots     = 32
	reservedSlots = 2 // of mailSlots

	bulkQueue, urgentQueue = "bulk", "urgent"
)

// A separation is how an application tells password resets from its newsletter.
type separation int

const (
	byPriority      separation = iota
	byQueue                    // two equal queues share all slots
	byReservedSlots            // two queues, and the newsletter leaves reservedSlots free
)

// A mailJob is a letter of the newsletter, or a password reset if it has a time.
type mailJob struct {
	Takes     time.Duration `json:"takes,omitzero"`
	Requested time.Time     `json:"requested,omitzero"`
}

func (mailJob) Kind() string { return "mail" }

func (m mailJob) urgent() bool { return !m.Requested.IsZero() }

func (m mailJob) queue() string {
	if m.urgent() {
		return urgentQueue
	}
	return bulkQueue
}

// A mailerFunc starts a system with mailSlots, passes use a function that enqueues jobs,
// and shuts the system down.
type mailerFunc func(ctx context.Context, dir string, by separation, handle func(mailJob), use func(enqueueMail) error) error

type enqueueMail func(...mailJob) error

func newsletterWorkload(name, title string, by separation, compared ...*systemUnderTest) workload {
	return workload{
		name: name, systems: compared, singlePass: true, together: true,
		metrics: []metric{{"Reset " + title + ", p90", "ms"}},
		run:     func(ctx context.Context, t *benchmarkRun) ([]float64, error) { return newsletter(ctx, t, by) },
	}
}

// newsletter measures how long password resets wait during the first two thirds of a
// newsletter, which takes three minutes by default. All systems get the same jobs.
func newsletter(ctx context.Context, t *benchmarkRun, by separation) ([]float64, error) {
	const resetEvery = 200 * time.Millisecond
	period := 30 * *duration
	random := rand.New(rand.NewPCG(1, 2))
	letters := make([]mailJob, int(1.5*period.Seconds()*mailSlots)+1)
	for i := range letters {
		letters[i].Takes = time.Second/2 + time.Duration(random.Int64N(int64(time.Second)))
	}

	resets := int64(period/resetEvery) + 1
	started := make(chan time.Duration, resets) // so that no handler blocks
	handle := func(m mailJob) {
		if m.urgent() {
			started <- time.Since(m.Requested)
		}
		time.Sleep(m.Takes)
	}

	var waits []time.Duration
	err := t.system.withMailer(ctx, t.dir, by, handle, func(enqueue enqueueMail) error {
		if err := enqueue(letters...); err != nil {
			return err
		}
		var requests errgroup.Group // a slow call must not delay later resets
		for range resets {
			at := time.Duration(random.Int64N(int64(period)))
			requests.Go(func() error {
				if err := program.Pause(ctx, at); err != nil {
					return err
				}
				return enqueue(mailJob{Requested: time.Now()})
			})
		}
		if err := requests.Wait(); err != nil {
			return err
		}

		for range resets {
			select {
			case wait := <-started:
				waits = append(waits, wait)
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return []float64{ms(spread.Of(waits).At(90))}, nil
}
