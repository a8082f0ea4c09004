package main

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

func (m *mount) contractPaths() []*framework.Path {
	storage := route("storage/(?P<rest>.*)", store, logical.CreateOperation, logical.DeleteOperation, logical.ListOperation)
	storage.ExistenceCheck = func(ctx context.Context, req *logical.Request, _ *framework.FieldData) (bool, error) {
		entry, err := req.Storage.Get(ctx, keyOf(req))
		return entry != nil, err
	}
	return []*framework.Path{
		storage,
		route("echo/(?P<rest>.*)", echo, logical.DeleteOperation, logical.PatchOperation),
		route("respond/(?P<rest>.*)", respondAs),
		route("process", m.process),
		route("system", m.system),
		route("wrap", m.wrap),
		route("event", m.event),
	}
}

// The field "key" can hold what a URL cannot, such as "../".
func keyOf(req *logical.Request) string {
	if key := req.GetString("key"); key != "" {
		return key
	}
	return strings.TrimPrefix(req.Path, "storage/")
}

func store(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	key := keyOf(req)
	switch req.Operation {
	case logical.ListOperation:
		keys, err := req.Storage.List(ctx, key)
		return logical.ListResponse(keys), err
	case logical.DeleteOperation:
		return nil, req.Storage.Delete(ctx, key)
	case logical.ReadOperation:
		entry, err := req.Storage.Get(ctx, key)
		if entry == nil {
			return nil, err
		}
		return respond(fields{"value": string(entry.Value)})
	default:
		return nil, put(ctx, req, key, req.GetString("value"))
	}
}

func put(ctx context.Context, req *logical.Request, key, value string) error {
	return req.Storage.Put(ctx, &logical.StorageEntry{Key: key, Value: []byte(value)})
}

func echo(_ context.Context, req *logical.Request) (*logical.Response, error) {
	return &logical.Response{
		Data: fields{
			"operation":    req.Operation,
			"path":         req.Path,
			"data":         req.Data,
			"headers":      req.Headers,
			"client_token": req.ClientToken,
			"display_name": req.DisplayName,
			"entity_id":    req.EntityID,
			"mount_point":  req.MountPoint,
			"remote_addr":  req.Connection.RemoteAddr,
		},
		Headers: map[string][]string{"X-Allowed": {"yes"}, "X-Other": {"no"}},
	}, nil
}

func respondAs(_ context.Context, req *logical.Request) (*logical.Response, error) {
	switch strings.TrimPrefix(req.Path, "respond/") {
	case "warning":
		return &logical.Response{Warnings: []string{"a warning"}}, nil
	case "mistake":
		return logical.ErrorResponse("a mistake"), nil
	case "invalid":
		return logical.ErrorResponse("an invalid field"), logical.ErrInvalidRequest
	case "denied":
		return nil, logical.ErrPermissionDenied
	case "coded":
		return nil, logical.CodedError(409, "a conflict")
	case "failure":
		return nil, errors.New("a failure")
	case "raw":
		return respond(fields{logical.HTTPStatusCode: 202, logical.HTTPContentType: "text/plain", logical.HTTPRawBody: []byte("raw text")})
	default:
		return nil, nil
	}
}

func (m *mount) process(context.Context, *logical.Request) (*logical.Response, error) {
	return respond(fields{
		"pid":         os.Getpid(),
		"args":        os.Args[1:],
		"env":         os.Environ(),
		"options":     m.config.Config,
		"uuid":        m.config.BackendUUID,
		"initialized": m.isInitialized.Load(),
		"ticks":       m.ticks.Load(),
		"invalidated": m.invalidated.Load(),
	})
}

func (m *mount) system(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	view := m.System()
	entity, entityErr := view.EntityInfo(req.EntityID)
	groups, groupsErr := view.GroupsForEntity(req.EntityID)
	password, passwordErr := view.GeneratePasswordFromPolicy(ctx, req.GetString("password_policy"))
	if err := errors.Join(entityErr, groupsErr, passwordErr); err != nil {
		return nil, err
	}
	return respond(fields{
		"default_ttl": view.DefaultLeaseTTL().Seconds(),
		"max_ttl":     view.MaxLeaseTTL().Seconds(),
		"local":       view.LocalMount(),
		"entity":      entity,
		"groups":      groups,
		"password":    password,
	})
}

func (m *mount) wrap(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	wrapped, err := m.System().ResponseWrapData(ctx, req.Data, time.Hour, false)
	if err != nil {
		return nil, err
	}
	return respond(fields{"token": wrapped.Token})
}

func (m *mount) event(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	return nil, logical.SendEvent(ctx, m, "test/sent", "path", req.Path, "note", req.GetString("note"))
}
