//go:build linux && !nonodes

package servercmd

import (
	"context"

	"synod/internal/cli/command"
	"synod/internal/managed/model"
	"synod/internal/managed/server"
	"synod/serve"
)

// ServePersonalPortal is a managedcmd.PersonalPortal.
func ServePersonalPortal(ctx context.Context, env *command.Env, listen, name string, a model.Attachment, started func(address string) error) error {
	config := server.Config{Listen: listen, LogLevel: "warn"}
	s, err := server.New(server.Options{Config: config, Version: serve.Version, Log: env.Stderr, PortalFiles: env.PortalFiles})
	if err != nil {
		return err
	}
	return s.RunPersonal(ctx, name, a, started)
}
