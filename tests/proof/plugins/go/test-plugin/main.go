// A plugin on Vault's SDK that shows what its host sends, and misbehaves on request.
// It is a secrets engine, or with -auth an auth method. With -single it does not multiplex.
package main

import (
	"context"
	"log"
	"os"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
	"github.com/hashicorp/vault/sdk/plugin"
)

type (
	fields  = map[string]any
	handler = func(context.Context, *logical.Request) (*logical.Response, error)
)

type mount struct {
	*framework.Backend
	config        *logical.BackendConfig
	isInitialized atomic.Bool
	ticks         atomic.Int64
	invalidated   atomic.Value
}

func main() {
	serve := plugin.ServeMultiplex
	if slices.Contains(os.Args, "-single") {
		serve = plugin.Serve
	}
	if err := serve(&plugin.ServeOpts{BackendFactoryFunc: newMount}); err != nil {
		log.Fatal(err)
	}
}

func newMount(ctx context.Context, config *logical.BackendConfig) (logical.Backend, error) {
	m := &mount{config: config}
	m.Backend = &framework.Backend{
		Help:           "The test plugin.",
		BackendType:    logical.TypeLogical,
		RunningVersion: os.Getenv("TEST_PLUGIN_VERSION"),
		PathsSpecial: &logical.Paths{
			Unauthenticated: []string{"login", "echo/open/*", "echo/+/public"},
			Root:            []string{"echo/sudo"},
			LocalStorage:    []string{"local/"},
			SealWrapStorage: []string{"keys/"},
		},
		Paths:     slices.Concat(m.contractPaths(), leasePaths(m), faultPaths()),
		Secrets:   []*framework.Secret{{Type: secretType, Renew: callback(renew), Revoke: callback(revoke)}},
		AuthRenew: callback(renewLogin),
		InitializeFunc: func(context.Context, *logical.InitializationRequest) error {
			m.isInitialized.Store(true)
			return nil
		},
		PeriodicFunc: func(context.Context, *logical.Request) error {
			m.ticks.Add(1)
			return nil
		},
		Invalidate: func(_ context.Context, key string) { m.invalidated.Store(key) },
	}
	if slices.Contains(os.Args, "-auth") {
		m.BackendType = logical.TypeCredential
	}
	return m, m.Setup(ctx, config)
}

// route serves reads, updates and the other operations with one handler.
func route(pattern string, handle handler, others ...logical.Operation) *framework.Path {
	operations := map[logical.Operation]framework.OperationHandler{}
	for _, operation := range append(others, logical.ReadOperation, logical.UpdateOperation) {
		operations[operation] = &framework.PathOperation{Callback: callback(handle)}
	}
	return &framework.Path{
		Pattern:             pattern,
		Fields:              map[string]*framework.FieldSchema{"rest": {Type: framework.TypeString}},
		Operations:          operations,
		TakesArbitraryInput: true,
		HelpSynopsis:        "A path of the test plugin.",
	}
}

func callback(handle handler) framework.OperationFunc {
	return func(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
		return handle(ctx, req)
	}
}

func respond(data fields) (*logical.Response, error) {
	return &logical.Response{Data: data}, nil
}
