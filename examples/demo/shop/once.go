package shop

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

// check places one order and polls the HTTP API until its runs succeed.
func check(ctx context.Context, dc *demoCluster, address string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	if err := placeOrder(ctx, dc.runningNode().s, 80000); err != nil {
		return err
	}

	poll := time.NewTicker(200 * time.Millisecond)
	defer poll.Stop()

	for {
		var page struct {
			Runs []struct {
				Task, State string
			}
		}
		if err := get(ctx, address+"api/v1/runs?meta.order=80000", dc.password, &page); err != nil {
			return err
		}

		done := 0
		for _, r := range page.Runs {
			if r.State == "succeeded" {
				done++
			}
		}

		if done == len(page.Runs) && done > 0 {
			for _, r := range page.Runs {
				fmt.Println(r.Task, r.State)
			}
			return nil
		}

		select {
		case <-poll.C:
		case <-ctx.Done():
			return fmt.Errorf("order 80000 did not finish: %+v", page.Runs)
		}
	}
}

func get(ctx context.Context, address, password string, to any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	req.SetBasicAuth("demo", password)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", address, res.Status)
	}
	return json.NewDecoder(res.Body).Decode(to)
}
