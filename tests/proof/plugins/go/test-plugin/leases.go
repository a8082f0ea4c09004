package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

const secretType = "test-credential"

// A credential is live while the storage key live/NAME exists. The password of a user is at users/NAME.
func leasePaths(m *mount) []*framework.Path {
	return []*framework.Path{
		route("creds/(?P<rest>.+)", m.issue),
		route("login", login, logical.AliasLookaheadOperation),
	}
}

func (m *mount) issue(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	name := strings.TrimPrefix(req.Path, "creds/")
	response := m.Secret(secretType).Response(fields{"name": name}, fields{"key": "live/" + name})
	response.Secret.TTL = time.Hour
	return response, put(ctx, req, "live/"+name, "issued")
}

func renew(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	return &logical.Response{Secret: req.Secret}, put(ctx, req, fmt.Sprint(req.Secret.InternalData["key"]), "renewed")
}

func revoke(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	return nil, req.Storage.Delete(ctx, fmt.Sprint(req.Secret.InternalData["key"]))
}

// The client chooses its policy, so that a test can ask for one that the host has to refuse.
func login(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	name := req.GetString("name")
	alias := &logical.Alias{Name: name}
	if req.Operation == logical.AliasLookaheadOperation {
		return &logical.Response{Auth: &logical.Auth{Alias: alias}}, nil
	}
	if err := checkPassword(ctx, req, name, req.GetString("password")); err != nil {
		return nil, err
	}
	return &logical.Response{Auth: &logical.Auth{
		Alias:        alias,
		GroupAliases: []*logical.Alias{{Name: "testers"}},
		DisplayName:  name,
		Policies:     strings.Fields(req.GetString("policy")),
		Metadata:     map[string]string{"name": name},
		InternalData: fields{"password": req.GetString("password")},
		LeaseOptions: logical.LeaseOptions{TTL: time.Hour, Renewable: true},
	}}, nil
}

func renewLogin(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	if err := checkPassword(ctx, req, req.Auth.Metadata["name"], req.Auth.InternalData["password"]); err != nil {
		return nil, err
	}
	return &logical.Response{Auth: req.Auth}, nil
}

func checkPassword(ctx context.Context, req *logical.Request, name string, password any) error {
	entry, err := req.Storage.Get(ctx, "users/"+name)
	if err == nil && (entry == nil || string(entry.Value) != password) {
		return logical.ErrPermissionDenied
	}
	return err
}
