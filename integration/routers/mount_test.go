package routers

import (
	"github.com/gin-gonic/gin"
	"github.com/go-chi/chi/v5"
	echo4 "github.com/labstack/echo/v4"
	"github.com/labstack/echo/v5"
	"github.com/labstack/echo/v5/middleware"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// These functions are the examples in docs/console.md.

func mountChi(r chi.Router, s *scheduler.Scheduler, config console.Config) {
	r.Mount("/admin/jobs", console.New(s, config)) // chi
}

func mountEcho(e *echo.Echo, s *scheduler.Scheduler, config console.Config) {
	e.Any("/admin/jobs*", echo.WrapHandler(console.New(s, config)))
}

func mountEcho4(e *echo4.Echo, s *scheduler.Scheduler, config console.Config) {
	config.Path = "/admin/jobs"
	e.Any("/admin/jobs*", echo4.WrapHandler(console.New(s, config)))
}

func mountGin(r *gin.Engine, s *scheduler.Scheduler, config console.Config) {
	config.Path = "/admin/jobs"
	r.Any("/admin/jobs/*path", gin.WrapH(console.New(s, config)))
}

func exemptFromCSRF(e *echo.Echo) {
	e.Use(middleware.CSRFWithConfig(middleware.CSRFConfig{
		Skipper: func(c *echo.Context) bool { return c.Path() == "/admin/jobs*" },
	}))
}
