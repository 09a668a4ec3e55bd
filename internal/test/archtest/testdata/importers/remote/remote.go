// Package remote creates a remote worker and a client.
package remote

import "github.com/escapement-go/scheduler/worker/remote"

func Worker(c remote.Config) (*remote.Worker, error) { return remote.NewWorker(c) }

func Client(c remote.Config) (*remote.Client, error) { return remote.NewClient(c) }
