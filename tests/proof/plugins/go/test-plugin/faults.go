package main

import (
	"context"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

const (
	mebibyte       = 1 << 20
	floodMebibytes = 160
	floodCalls     = 2000
	// Longer than a server waits for its requests at a shutdown.
	slowCall = 12 * time.Second
)

// The SDK replaces both variables with pipes that it streams to the host.
var processOutputs = []*os.File{os.Stdout, os.Stderr}

func faultPaths() []*framework.Path {
	return []*framework.Path{route("fault/(?P<rest>.+)", fault)}
}

func fault(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	switch strings.TrimPrefix(req.Path, "fault/") {
	case "crash":
		panic("the test plugin crashes")
	case "hang":
		if err := put(ctx, req, "hanging", "yes"); err != nil {
			return nil, err
		}
		select {}
	case "slow":
		if err := put(ctx, req, "slow", "begun"); err != nil {
			return nil, err
		}
		time.Sleep(slowCall)
		return nil, put(ctx, req, "slow", "finished")
	case "flood-output":
		text := strings.Repeat("flood\n", 10_000) + strings.Repeat("x", 4*mebibyte) + "\n"
		for _, output := range append(processOutputs, os.Stdout, os.Stderr) {
			if _, err := output.WriteString(text); err != nil {
				return nil, err
			}
		}
	case "flood-response":
		return respond(fields{"value": strings.Repeat("x", floodMebibytes*mebibyte)})
	case "flood-storage":
		var calls sync.WaitGroup
		for range floodCalls {
			// The host may refuse any of them.
			calls.Go(func() { _, _ = req.Storage.Get(ctx, "flood") })
		}
		calls.Wait()
	}
	return nil, nil
}
