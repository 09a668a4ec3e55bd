package routers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/gofiber/fiber/v2"

	"github.com/escapement-go/scheduler"
)

// Fiber's strings point into a buffer that the connection's next request overwrites.
func TestFiber_RouteParametersAsOptions(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	describe := scheduler.NewTask[string, string]("describe", scheduler.InQueue("ordered"))
	refresh := scheduler.NewJob[string]("refresh")
	s, err := scheduler.New(scheduler.WithTasks(refresh.Name()), scheduler.WithQueue("ordered", scheduler.Queue{Ordered: true}),
		scheduler.WithHandler(describe, func(ctx context.Context, user string) (string, error) {
			r := scheduler.Current(ctx).Run()
			return fmt.Sprint([]string{user, r.Tenant, r.Key, r.UniqueKey, r.Meta["user"]}), nil
		}))
	must(err)
	must(s.Start(ctx))
	defer func() { must(s.Shutdown(ctx)) }()
	must(s.PauseQueue(ctx, "ordered"))

	app := fiber.New(fiber.Config{DisableStartupMessage: true})
	app.Post("/describe/:user", func(c *fiber.Ctx) error {
		user := c.Params("user")
		f, err := describe.Enqueue(ctx, s, user, scheduler.ForTenant(user), scheduler.Key(user), scheduler.Unique(user), scheduler.Meta("user", user))
		if errors.Is(err, scheduler.ErrConflict) {
			return c.SendString("duplicate")
		}
		return errors.Join(err, c.SendString(f.ID().String()))
	})
	app.Post("/refresh/:user", func(c *fiber.Ctx) error {
		user := c.Params("user")
		f, err := refresh.Enqueue(ctx, s, user, scheduler.ForTenant(user), scheduler.Debounce(user, time.Hour))
		return errors.Join(err, c.SendString(f.ID().String()))
	})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	served := make(chan error, 1)
	go func() { served <- app.Listener(listener) }()
	defer func() { must(errors.Join(app.Shutdown(), <-served)) }()

	client := &http.Client{Transport: new(http.Transport)}
	defer client.CloseIdleConnections()
	post := func(action, user string) string {
		t.Helper()
		res, err := client.Post(fmt.Sprintf("http://%v/%s/%s", listener.Addr(), action, user), "", nil)
		must(err)
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		if err != nil || res.StatusCode != http.StatusOK {
			t.Fatalf("%s %s: %s: %s, %v", action, user, res.Status, body, err)
		}
		return string(body)
	}

	described, refreshed := make(map[string]string), make(map[string]string)
	for i := range 20 {
		user := fmt.Sprintf("user-%02d", i)
		described[user], refreshed[user] = post("describe", user), post("refresh", user)
	}
	for user := range described {
		if got := post("describe", user); got != "duplicate" {
			t.Errorf("%s: a second unique call created run %s", user, got)
		}
		if got := post("refresh", user); got != refreshed[user] {
			t.Errorf("%s: a second debounced call got run %s, want %s", user, got, refreshed[user])
		}
	}

	must(s.ResumeQueue(ctx, "ordered"))
	for user, text := range described {
		id, err := scheduler.ParseRunID(text)
		must(err)
		got, err := describe.Future(s, id).Wait(ctx)
		if want := fmt.Sprint([]string{user, user, user, user, user}); got != want || err != nil {
			t.Errorf("the handler saw %s, %v; want %s", got, err, want)
		}
	}
}
