// Package service is the main function of an application.
package service

import (
	"context"

	"github.com/escapement-go/scheduler/service"
)

func Main(ctx context.Context, app service.App) { service.Main(ctx, app) }

func Use(*service.Process, service.Parts) {}
